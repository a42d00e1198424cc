import assert from "node:assert/strict";
import type { IncomingMessage, ServerResponse } from "node:http";
import { after, describe, it, type TestContext } from "node:test";
import { gzipSync } from "node:zlib";
import { Assent, type Transaction } from "@assent/client";
import { branch as expressBranch } from "@assent/client/express";
import { branch as fastifyBranch } from "@assent/client/fastify";
import { postgres } from "@assent/client/pg";
import express, { type ErrorRequestHandler } from "express";
import createFastify from "fastify";
import pg from "pg";
import { coordinator, ignore, insert, POST, serve, signal, Site } from "./support.mjs";

const site = await Site.open("BETA");
const pool = new pg.Pool({ connectionString: site.url });
const assent = site.assent(postgres(pool));
const initiator = new Assent({ coordinators: coordinator });

/** The body of the routes below, which each test sets. */
let handler: (send: (status: number, body: object) => unknown, tx: Transaction<unknown>) => unknown;

const hideError: ErrorRequestHandler = (error, _, response, next) =>
    response.headersSent ? next(error) : void response.status(200).json({ failed: true });
const server = await serve(
    express()
        .all(
            "/",
            expressBranch(assent, async (_, db, tx) => {
                await db.query(insert(tx.id));
                return handler((status, body) => tx.response.status(status).json(body), tx);
            }),
        )
        .use(hideError),
);

const fastify = createFastify({ forceCloseConnections: true });
fastify.setErrorHandler((_error, _request, reply) => reply.code(200).send({ failed: true }));
fastify.all(
    "/",
    fastifyBranch(assent, async (_, db, tx) => {
        await db.query(insert(tx.id));
        return handler((status, body) => tx.reply.code(status).send(body), tx);
    }),
);
const fastifyUrl = await fastify.listen({ port: 0, host: "127.0.0.1" });
after(() => Promise.all([server.close(), fastify.close(), pool.end(), site.close()]));

const other = await Site.open("ALPHA");
const otherPool = new pg.Pool({ connectionString: other.url });
const downstream = await serve(
    express().use(
        expressBranch(other.assent(postgres(otherPool)), async (_, db, { id, response }) => {
            await db.query(insert(id));
            response.type("json").set("content-encoding", "gzip").send(gzipSync('{"forwarded":true}'));
        }),
    ),
);
after(() => Promise.all([downstream.close(), otherPool.end(), other.close()]));

/** Makes an optional call, so that the called service alone decides whether its work commits. */
function call(url: string) {
    return initiator.transaction({ timeout: "10s" }, async (tx) => {
        const response = await tx.fetch(url, { ...POST, optional: true });
        return { id: tx.id, received: [response.status, await response.json()] };
    });
}

for (const [name, url] of [
    ["Express", server.url],
    ["Fastify", fastifyUrl],
] as const) {
    describe(name, { timeout: 120_000 }, () => {
        for (const [first, second, sent] of [
            [400, 201, 400],
            [201, 400, 400],
            [409, 500, 409],
            [201, 200, 201],
        ] as const) {
            it(`sends ${sent} and ${sent < 400 ? "commits" : "rolls back"} after responses ${first} and ${second}`, async () => {
                handler = (send) => {
                    send(first, { status: first });
                    send(second, { status: second, padding: "of another length" });
                };
                const { id, received } = await call(url);
                assert.deepEqual(received, [
                    sent,
                    sent === first ? { status: first } : { status: second, padding: "of another length" },
                ]);
                await (sent < 400 ? site.assertPresent(id) : site.assertAbsent(id));
            });
        }

        it("rolls back if the handler returns an error after a successful response", async () => {
            handler = (send) => {
                send(200, {});
                return new Error("Declined");
            };
            await site.assertAbsent((await call(url)).id);
        });

        for (const status of [201, 409]) {
            it(`${status < 400 ? "commits" : "rolls back"} if the handler returns a Response with ${status}`, async () => {
                handler = () => Response.json({ status }, { status });
                const { id, received } = await call(url);
                assert.deepEqual(received, [status, { status }]);
                await (status < 400 ? site.assertPresent(id) : site.assertAbsent(id));
            });
        }

        it("commits both branches if the handler returns the response of a called service", async () => {
            handler = (_, tx) => tx.fetch(downstream.url, POST);
            const { id, received } = await call(url);
            assert.deepEqual(received, [200, { forwarded: true }]);
            await site.assertPresent(id);
            await other.assertPresent(id);
        });

        it("aborts if an error handler gives a failed branch the status 200", async () => {
            handler = () => Promise.reject(new Error("Declined"));
            for (const method of ["GET", "POST"]) {
                await assert.rejects(
                    initiator.transaction((tx) => tx.fetch(url, { method })),
                    method === "GET" ? /VOTE_NO.*threw Error/ : /responded with 500/,
                );
            }
        });
    });
}

it("commits if a second attempt at a branch succeeds in the same request", async (t) => {
    const retrying = await serve((request, response) => {
        void (async () => {
            await assent.branch(request, response, () => Promise.reject(new Error("Conflict"))).catch(ignore);
            await assent.branch(request, response, (tx) => tx.db.query(insert(tx.id)));
            response.end("{}");
        })();
    });
    t.after(retrying.close);
    const { id, received } = await call(retrying.url);
    assert.deepEqual(received, [200, {}]);
    await site.assertPresent(id);
});

it("names the cause if a gateway drops the Assent-Branch header of an optional call", async (t) => {
    handler = () => ({});
    const gateway = await serve((request, response) => {
        const headers = { "assent-transaction": String(request.headers["assent-transaction"]) };
        void fetch(server.url, { ...POST, headers }).then(async (reply) => response.end(await reply.text()));
    });
    t.after(gateway.close);
    await assert.rejects(call(gateway.url), /BRANCH_MISMATCH.*gateway.*Assent-Branch/);
});

/** Serves a route that calls `assent.branch` itself. As in Koa, the status is 404 until the route sets one. */
async function serveRoute(t: TestContext, route: (request: IncomingMessage, response: ServerResponse) => unknown) {
    const { url, close } = await serve((request, response) => {
        response.statusCode = 404;
        void route(request, response);
    });
    t.after(close);
    return url;
}

it("commits if the status is an error until the route responds with success", async (t) => {
    const url = await serveRoute(t, async (request, response) => {
        await assent.branch(request, response, (tx) => tx.db.query(insert(tx.id)));
        response.writeHead(200).end("{}");
    });
    const { id, received } = await call(url);
    assert.deepEqual(received, [200, {}]);
    await site.assertPresent(id);
});

it("aborts if the route sends the initial error status after the prepare", async (t) => {
    const url = await serveRoute(t, async (request, response) => {
        await assent.branch(request, response, (tx) => tx.db.query(insert(tx.id)));
        response.end("{}");
    });
    await assert.rejects(call(url), /VOTE_NO.*status 404/);
});

for (const status of [200, 303]) {
    for (const cause of ["an error status", "an exception"]) {
        it(`sends 500 instead of ${status} after ${cause} has rolled the branch back`, async (t) => {
            const url = await serveRoute(t, async (request, response) => {
                await assent
                    .branch(request, response, async (tx) => {
                        await tx.db.query(insert(tx.id));
                        if (cause === "an exception") throw new Error("Declined");
                        response.statusCode = 422;
                    })
                    .catch(ignore);
                response.writeHead(status).end("{}");
            });
            const { id, received } = await call(url);
            assert.deepEqual(received, [500, {}]);
            await site.assertAbsent(id);
        });
    }
}

it("sends 500 and runs no callback if the route responds while its branch is opening", async (t) => {
    const [ended, work] = [signal<unknown>(), t.mock.fn()];
    const url = await serveRoute(t, (request, response) => {
        assent.branch(request, response, work).catch(ended.resolve);
        response.writeHead(200).end("{}");
    });
    assert.deepEqual((await call(url)).received, [500, {}]);
    assert.match(String(await ended.promise), /response started before/);
    assert.equal(work.mock.callCount(), 0);
});

it("aborts if the route has responded with success before it starts its branch", async (t) => {
    const ended = signal();
    const url = await serveRoute(t, (request, response) => {
        response.writeHead(200).end("{}");
        return assent.branch(request, response, ignore).catch(ignore).finally(ended.resolve);
    });
    await assert.rejects(
        initiator.transaction((tx) => tx.fetch(url, { ...POST, optional: true }).then(() => ended.promise)),
        /response started before the branch/,
    );
});
