import assert from "node:assert/strict";
import { after, it } from "node:test";
import { Assent } from "@assent/client";
import { branch as expressBranch } from "@assent/client/express";
import { branch as fastifyBranch } from "@assent/client/fastify";
import { postgres } from "@assent/client/pg";
import express, { type ErrorRequestHandler } from "express";
import createFastify from "fastify";
import pg from "pg";
import { coordinator, ignore, insert, POST, serve, Site } from "./support.mjs";

const site = await Site.open("BETA");
const pool = new pg.Pool({ connectionString: site.url });
const assent = site.assent(postgres(pool));
const initiator = new Assent({ coordinators: coordinator });

const slowErrorHandler: ErrorRequestHandler = (error, _, response, next) =>
    void setTimeout(() => (response.headersSent ? next() : response.status(500).send(String(error))), 300);
const app = express();
app.post(
    "/next",
    expressBranch(assent, async (request, db, { id }) => {
        await db.query(insert(id));
        request.next?.(new Error("Declined"));
        return {};
    }),
);
const server = await serve(app.use(slowErrorHandler));

const fastify = createFastify({ forceCloseConnections: true });
fastify.post("/nothing", fastifyBranch(assent, ignore));
fastify.post(
    "/reply",
    fastifyBranch(assent, async (_, db, { id, reply }) => {
        await db.query(insert(id));
        setTimeout(() => reply.send(new Error("Declined")), 1000);
        return reply;
    }),
);
fastify.post(
    "/preparing",
    fastifyBranch(assent, async (_, db, { id, reply }) => {
        await db.query(insert(id));
        setImmediate(() => setImmediate(() => reply.send(new Error("Declined"))));
    }),
);
const fastifyUrl = await fastify.listen({ port: 0, host: "127.0.0.1" });
after(() => Promise.all([server.close(), fastify.close(), pool.end(), site.close()]));

for (const [condition, url, expected] of [
    ["an Express handler passes an error to next", `${server.url}/next`, /Declined/],
    ["a Fastify handler returns an unsent reply", `${fastifyUrl}/reply`, /without sending it/],
    ["a Fastify handler sends an error during the prepare", `${fastifyUrl}/preparing`, /Declined/],
] as const) {
    it(`aborts if ${condition}`, async () => {
        let [id, body] = ["", ""];
        await assert.rejects(
            initiator.transaction(async (tx) => {
                id = tx.id;
                body = await (await tx.fetch(url, POST)).text();
            }),
            { name: "TransactionAbortedError" },
        );
        assert.match(body, expected);
        await site.assertAbsent(id);
    });
}

it("commits if a Fastify handler that is not async returns nothing", async () => {
    assert.equal((await initiator.transaction((tx) => tx.fetch(`${fastifyUrl}/nothing`, POST))).status, 200);
});
