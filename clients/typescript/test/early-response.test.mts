import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, describe, it } from "node:test";
import { postgres } from "@assent/client/pg";
import express from "express";
import createFastify from "fastify";
import pg from "pg";
import { ignore, insert, POST, serve, signal, Site } from "./support.mjs";

const site = await Site.open("BETA");
const pool = new pg.Pool({ connectionString: site.url });
const assent = site.assent(postgres(pool));

type Route = (send: (status: number) => unknown) => Promise<unknown>;
let route: Route;

const plain = await serve((request, response) => {
    request.resume().on("end", () => route((status) => response.writeHead(status).end("paid")));
});
const server = await serve(
    express().use(express.json(), (_, response) => route((status) => response.status(status).send("paid"))),
);
const fastify = createFastify({ forceCloseConnections: true });
fastify.addHook("onSend", async (_request, _reply, payload) => payload);
fastify.post("/", (_, reply) => void route((status) => reply.code(status).send("paid")));
const fastifyUrl = await fastify.listen({ port: 0, host: "127.0.0.1" });
after(() => Promise.all([plain.close(), server.close(), fastify.close(), pool.end(), site.close()]));

for (const [name, url] of [
    ["node:http", plain.url],
    ["Express", server.url],
    ["Fastify", fastifyUrl],
] as const) {
    /** Serves one request with `work`, and returns the response and the error of `work`. */
    async function request(work: Route): Promise<{ received: string; error: unknown }> {
        const ended = signal<unknown>();
        route = (send) => work(send).then(() => ended.resolve(undefined), ended.resolve);
        const response = await fetch(url, { ...POST, headers: { "content-type": "application/json" }, body: "{}" });
        return { received: `${response.status} ${await response.text()}`, error: await ended.promise };
    }

    describe(`an initiator in ${name}`, { timeout: 60_000 }, () => {
        it("aborts and sends 500 if the callback reports success", async () => {
            const id = randomUUID();
            const { received, error } = await request((send) =>
                assent.transaction(async ({ db }) => {
                    await db.query(insert(id));
                    await send(200);
                }),
            );
            assert.match(received, /^500 .*before the commit/);
            assert.match(String(error), /UsageError.*Respond after/);
            await site.assertAbsent(id);
        });

        for (const commits of [true, false]) {
            it(`holds a response during the prepare until the transaction ${commits ? "commits" : "aborts"}`, async () => {
                const { received, error } = await request((send) =>
                    assent.transaction(async ({ db, id }) => {
                        await db.query(commits ? insert(id) : "SELECT 1 / 0").catch(ignore);
                        setImmediate(() => setImmediate(send, 200));
                    }),
                );
                assert.match(received, commits ? /^200 paid/ : /^500 /);
                assert.equal(error === undefined, commits);
            });
        }

        it("sends a response that does not anticipate the commit", async () => {
            const cases: [number, Route][] = [
                [200, (send) => assent.transaction(ignore).then(() => send(200))],
                [200, (send) => assent.transaction(() => assert.fail()).catch(() => send(200))],
                [200, (send) => Promise.all([assent.transaction(ignore), send(200)])],
                [200, (send) => assent.transaction(() => assent.outside(() => send(200)))],
                [202, (send) => assent.transaction(() => send(202))],
                [404, (send) => assent.transaction(() => send(404))],
            ];
            for (const [status, work] of cases)
                assert.deepEqual(await request(work), { received: `${status} paid`, error: undefined });
        });
    });
}
