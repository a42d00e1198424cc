import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { after, it, type TestContext } from "node:test";
import {
    Assent,
    type Database,
    OutcomeUnknownError,
    TransactionAbortedError,
    TransactionAlreadyCommittedError,
    UsageError,
} from "@assent/client";
import { mysql } from "@assent/client/mysql2";
import { postgres } from "@assent/client/pg";
import mysql2 from "mysql2/promise";
import pg from "pg";
import { coordinator, eventually, ignore, insert, POST, serve, signal, Site } from "./support.mjs";

const alpha = await Site.open("ALPHA");
const pool = new pg.Pool({ connectionString: alpha.url });
const assent = alpha.assent(postgres(pool));
after(() => Promise.all([pool.end(), alpha.close()]));

const JSON_TYPE = { "content-type": "application/json" };

async function start(t: TestContext, listener: RequestListener): Promise<string> {
    const server = await serve(listener);
    t.after(server.close);
    return server.url;
}

/** Passes a request to the real coordinator. Without `response`, the coordinator's response is lost. */
async function forward(request: IncomingMessage, response?: ServerResponse): Promise<void> {
    const { socket } = request;
    const key = request.headers["idempotency-key"]?.toString();
    const json = { "content-type": "application/json" };
    const reply = await fetch(coordinator + request.url, {
        ...(request.method === "POST" && { ...POST, body: await text(request) }),
        headers: { ...json, ...(key && { "idempotency-key": key }) },
    });
    const body = await reply.text();
    if (response) response.writeHead(reply.status, json).end(body);
    else socket.destroy();
}

it("runs a key again after an abort, and commits concurrent retries once", async () => {
    const options = { idempotencyKey: `für ${randomUUID()}`, fingerprint: "10" };
    await assert.rejects(
        assent.transaction(options, () => assert.fail("declined")),
        /declined/,
    );
    let runs = 0;
    const results = await Promise.all(
        [1, 2, 3].map(() => assent.transaction(options, () => runs++).catch((error) => error)),
    );
    assert.equal(runs, 1);
    assert.equal(results.filter((result) => result instanceof TransactionAlreadyCommittedError).length, 2);
    await assert.rejects(assent.transaction({ ...options, fingerprint: "11" }, ignore), {
        code: "idempotency-conflict",
    });
});

it("lets a duplicate wait for the acknowledgements, and fails it if the database lacks the commit", async (t) => {
    const id = randomUUID();
    const options = (order: string) => ({ idempotencyKey: id, labels: { order } });
    const first = await assent.transaction(options("A"), (tx) => tx.db.query(insert(id)).then(() => tx.id));
    await alpha.query(`DELETE FROM assent_key WHERE transaction_id = '${first}'`);
    let reads = 0;
    const url = await start(t, (request, response) => {
        if (++reads > 2) return forward(request, response);
        const branches = [{ participant: alpha.participant.id, state: "PREPARED" }];
        response
            .writeHead(200, JSON_TYPE)
            .end(JSON.stringify({ id: first, state: "COMMITTING", outcome: "COMMITTED", branches }));
    });
    await assert.rejects(
        alpha.assent(postgres(pool), url).transaction(options("B"), ignore),
        TransactionAlreadyCommittedError,
    );
    assert.ok(reads > 2);

    await alpha.query(`DELETE FROM assent_branch WHERE transaction_id = '${first}'`);
    await assert.rejects(assent.transaction(options("C"), ignore), /database does not have it/);
});

it("commits once although the first response to each request is lost", async (t) => {
    const seen = new Set<unknown>();
    const url = await start(t, (request, response) => {
        void forward(request, seen.has(request.url) ? response : undefined);
        seen.add(request.url);
    });
    const id = randomUUID();
    await alpha.assent(postgres(pool), url).transaction({ idempotencyKey: id }, ({ db }) => db.query(insert(id)));
    await alpha.assertPresent(id);
});

it("reports an unknown outcome if every commit response is lost, and resolves it by the key", async (t) => {
    const url = await start(t, (request, response) =>
        forward(request, request.url?.endsWith("/commit") ? undefined : response),
    );
    const options = { idempotencyKey: randomUUID(), commitTimeout: "1s" };
    await assert.rejects(alpha.assent(postgres(pool), url).transaction(options, ignore), OutcomeUnknownError);
    await assert.rejects(assent.transaction(options, ignore), TransactionAlreadyCommittedError);
});

for (const writes of [true, false]) {
    it(`runs the hooks of an unknown outcome ${writes ? "with" : "without"} a branch, each for its tenant`, async (t) => {
        let lost = true;
        const url = await start(t, (request, response) =>
            forward(request, lost && request.url?.endsWith("/commit") ? undefined : response),
        );
        const service = alpha.assent(postgres(pool), url);
        const [tenant, ran] = [new AsyncLocalStorage<string>(), {} as Record<string, unknown>];
        const order = (name: string) =>
            tenant.run(name, () =>
                service.transaction({ commitTimeout: "1s" }, async ({ db, id }) => {
                    if (writes) await db.query(insert(id));
                    const hook = () => (ran[name] = [tenant.getStore(), service.current]);
                    tenant.run("a value that ends with the callback", () => service.afterCommit(hook));
                }),
            );
        await Promise.all(["north", "south"].map((name) => assert.rejects(order(name), OutcomeUnknownError)));
        lost = false;
        await eventually(async () =>
            assert.deepEqual(ran, { north: ["north", undefined], south: ["south", undefined] }),
        );
    });
}

it("runs a hook whose changes appear a day after the commit", async (t) => {
    const now = performance.now.bind(performance);
    let [delay, lookups] = [0, 0];
    t.mock.method(performance, "now", () => now() + delay);
    t.mock.method(process, "emitWarning", ignore);
    const url = await start(t, async (request, response) => {
        const commits = request.url?.endsWith("/commit");
        if (!commits && (!request.url?.endsWith("/lookup") || lookups++ > 1)) return forward(request, response);
        if (commits) await fetch(coordinator + request.url, { ...POST, headers: JSON_TYPE, body: await text(request) });
        response.end(JSON.stringify({ outcome: "COMMITTED", outcomes: [{ outcome: "PENDING" }] }));
        delay += 86_400_000;
    });
    const [service, ran] = [alpha.assent(postgres(pool), url), signal()];
    await service.transaction(({ db, id }) => db.query(insert(id)).then(() => service.afterCommit(ran.resolve)));
    await ran.promise;
});

for (const name of ["ALPHA", "GAMMA"] as const) {
    it(`keeps a hook of an expired transaction while its branch on ${name} is prepared`, async (t) => {
        const site = await Site.open(name);
        const own = site.postgres ? new pg.Pool({ connectionString: site.url }) : mysql2.createPool(site.url);
        t.after(() => Promise.all([own.end(), site.close()]));
        let [lookups, commit] = [0, { url: "", body: "" }];
        const url = await start(t, async (request, response) => {
            if (request.url?.endsWith("/lookup")) {
                lookups++;
                return response.end(JSON.stringify({ outcomes: [{ outcome: "EXPIRED" }] }));
            }
            if (!request.url?.endsWith("/commit")) return forward(request, response);
            commit = { url: coordinator + request.url, body: await text(request) };
            response.destroy();
        });
        const database: Database<{ query(sql: string): unknown }> = own instanceof pg.Pool ? postgres(own) : mysql(own);
        const service = site.assent(database, url);
        let seen: unknown;
        const unknown = service.transaction({ timeout: "2m", commitTimeout: "1s" }, async ({ db, id }) => {
            await db.query(insert(id));
            service.afterCommit(
                async () => (seen = (await site.query(`SELECT 1 FROM ts_item WHERE id = '${id}'`)).length),
            );
        });
        await assert.rejects(unknown, OutcomeUnknownError);
        await eventually(async () => assert.ok(lookups > 1 && commit.url));
        assert.equal(seen, undefined);
        await fetch(commit.url, { ...POST, headers: JSON_TYPE, body: commit.body });
        await eventually(async () => assert.equal(seen, 1));
    });
}

it("returns only when its own branch has committed, without waiting for the others", async (t) => {
    const states = ["PREPARED", "PREPARED", "COMMITTED"];
    const url = await start(t, async (request, response) => {
        if (!request.url?.endsWith("/commit")) return forward(request, response);
        const headers = { "content-type": "application/json" };
        await (await fetch(coordinator + request.url, { ...POST, headers, body: await text(request) })).text();
        const branches = [
            { participant: "alpha", state: states.shift() },
            { participant: "stock", state: "PREPARED" },
        ];
        response.end(JSON.stringify({ state: "COMMITTING", outcome: "COMMITTED", branches }));
    });
    await alpha.assent(postgres(pool), url).transaction(({ db, id }) => db.query(insert(id)));
    assert.deepEqual(states, []);
});

it("follows the leader, and moves on when it fails", async (t) => {
    const received: string[] = [];
    const leader = await start(t, (request, response) => {
        received.push(request.url!);
        response.writeHead(503).end();
    });
    const follower = await start(t, (request, response) =>
        forward(request, response.setHeader("assent-leader", leader)),
    );
    const id = await new Assent({ coordinators: `${follower}/, ${leader}` }).transaction((tx) => tx.id);
    assert.ok(received.includes(`/v1/transactions/${id}/commit`));
});

it("sends the secret to coordinators only", async (t) => {
    const coordinators = await start(t, (request, response) =>
        request.headers.authorization === "Bearer right" ? forward(request, response) : response.writeHead(401).end(),
    );
    const echo = await start(t, (request, response) => response.end(JSON.stringify(request.headers)));
    const response = await new Assent({ coordinators, secret: async () => "right\n" }).transaction((tx) =>
        tx.fetch(echo),
    );
    assert.doesNotMatch(await response.text(), /Bearer/);
    await assert.rejects(new Assent({ coordinators, secret: "wrong" }).transaction(ignore), /Check the secret/);
});

const entry = `"alpha";endpoint="${alpha.participant.resolver}/assent/v1/branches";calls=1`;
const faults: Record<string, [RegExp, RequestListener]> = {
    "a lost response": [/failed: TypeError \(UND_ERR_SOCKET\)/, (request) => request.socket.destroy()],
    "a redirect": [/307/, (_, response) => response.writeHead(307, { location: "/" }).end()],
    "a malformed header": [
        /valid participant ID/,
        (_, response) => response.setHeader("assent-branch", '"stock"').end(),
    ],
    "a changed token": [
        /two different/,
        (_, response) => response.setHeader("assent-branch", `${entry};token="${randomUUID()}"`).end(),
    ],
};
for (const [name, [expected, listener]] of Object.entries(faults)) {
    it(`aborts after ${name} that the callback ignores`, async (t) => {
        const url = await start(t, listener);
        await assert.rejects(
            assent.transaction((tx) => Promise.allSettled([tx.fetch(url, POST), tx.fetch(url, POST)])),
            expected,
        );
    });
}

it("aborts if a call is in flight, and rejects a call after the end", async (t) => {
    const url = await start(t, ignore);
    await assert.rejects(
        assent.transaction((tx) => void tx.fetch(url)),
        /still running/,
    );
    await assert.rejects((await assent.transaction((tx) => tx)).fetch(url), /has ended/);
});

it("rejects a nested transaction, and commits outside() independently", async () => {
    const id = randomUUID();
    await assert.rejects(
        assent.transaction(async () => {
            await assent.outside(() => pool.query(insert(id)));
            await assent.transaction(ignore).catch(ignore);
        }),
        /nested transaction/,
    );
    await alpha.assertPresent(id);
});

it("lets other requests use the pool during a transaction", async () => {
    const [entered, queried] = [signal(), signal()];
    const transaction = assent.transaction(() => {
        entered.resolve();
        return queried.promise;
    });
    await entered.promise;
    await pool.query("SELECT 1").finally(queried.resolve);
    await transaction;
});

it("stops a running statement at the deadline", { timeout: 60_000 }, async () => {
    const id = randomUUID();
    await assert.rejects(
        assent.transaction({ timeout: 300 }, ({ db }) => db.query(`${insert(id)}; SELECT pg_sleep(120)`)),
        TransactionAbortedError,
    );
    await alpha.assertAbsent(id);
});

it("distinguishes transaction control from text that resembles it", async () => {
    await assent.transaction(({ db }) =>
        db.query(
            `SELECT ';commit', E'\\';commit', $a$;commit$a$ AS ";end" /* /* */ ;commit */; DO $$ BEGIN NULL; END $$ -- ;commit`,
        ),
    );
    for (const sql of ["end", "abort", "SELECT '\\'; COMMIT", "-- x\nROLLBACK AND CHAIN", "START/**/TRANSACTION"])
        await assert.rejects(
            assent.transaction(({ db }) => db.query(sql)),
            UsageError,
        );
});

it("rejects invalid options", async () => {
    for (const options of [
        { timeout: 10 },
        { timeout: "soon" },
        { idempotencykey: "a" },
        { idempotencyKey: "" },
        { idempotencyKey: {} },
        { protocol: "THREE_PHASE" },
        { isolation: "high" },
    ])
        await assert.rejects(assent.transaction(options as never, ignore), UsageError);
    for (const options of [
        { coordinators: [] },
        { coordinators: "assent:8080" },
        { database: pool },
        { database: postgres(pool) },
    ])
        assert.throws(() => new Assent({ coordinators: coordinator, ...options } as never), UsageError);
});
