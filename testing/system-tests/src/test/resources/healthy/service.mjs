// The Node.js counterpart of ScriptedService.
import { inspect } from "node:util";
import { Assent } from "@assent/client";
import { branch, endpoints } from "@assent/client/express";
import { postgres } from "@assent/client/pg";
import express from "express";
import pg from "pg";

const { env } = process;
const assent = new Assent({
    coordinators: env.COORDINATORS,
    participant: { id: env.PARTICIPANT, resolver: env.RESOLVER, url: env.URL, instanceUrl: env.INSTANCE_URL },
    database: postgres(new pg.Pool({ connectionString: env.DATABASE, max: 12 }).on("error", console.error)),
});

const read = () => assent.db.query("select id from entry limit 1");
const insert = (id, kind) => assent.db.query("insert into entry values ($1, $2)", [id, kind]);
const step = assent.step("entry", {
    run: async (id) => void (await insert(id, "STEP")),
    compensate: async (id) => void (await insert(id, "COMPENSATED")),
    key: (id) => id,
});

async function call(work) {
    const post = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(work) };
    const response = await assent.fetch(`${work.url}/${work.kind.toLowerCase()}`, {
        ...(work.kind === "READ" ? {} : post),
        ...(work.optional ? { optional: true, undo: true } : {}),
    });
    const text = await response.text();
    if (response.status !== (work.kind === "DECLINE" ? 422 : 200)) {
        throw new Error(`${work.id} got ${response.status}: ${text}`);
    }
}

async function run(work) {
    if (work.kind === "READ" || work.kind === "QUERY") await read();
    else if (work.kind === "STEP") await step(work.id);
    else if (work.kind !== "NONE") await insert(work.id, work.kind);
    if (work.kind === "DECLINE") throw Object.assign(new Error("Declined"), { declined: true });
    for (const next of work.calls) await call(next);
    return {};
}

const app = express().use(endpoints(assent), express.json());
app.get("/health", (_, response) => response.end());
app.get(
    "/read",
    branch(assent, () => run({ kind: "READ", calls: [] })),
);
app.post(
    ["/query", "/write", "/decline"],
    branch(assent, ({ body }) => run(body)),
);
app.post("/step", async ({ body }, response) => response.json(await run(body)));
app.post("/sagas", async ({ body }, response) => {
    response.json(await assent.saga({ name: "order" }, () => run(body.work)));
});
app.post("/transactions", async ({ body: { protocol, keyed, work } }, response) => {
    const options = { protocol, timeout: "60s", idempotencyKey: keyed ? work.id : undefined };
    response.json(await assent.transaction(options, () => run(work)));
});
app.use((error, _, response, next) => {
    if (response.headersSent) return next(error);
    response.status(error.declined ? 422 : 500).send(inspect(error).replace(/\n\s+at .*/g, ""));
});

// A server that closes an idle connection while a request is on its way fails that request.
app.listen(Number(env.PORT), "127.0.0.1").keepAliveTimeout = 600_000;
