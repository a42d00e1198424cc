import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, describe, it } from "node:test";
import { Assent, TransactionAbortedError, type Transaction } from "@assent/client";
import { branch as expressBranch } from "@assent/client/express";
import { branch as fastifyBranch } from "@assent/client/fastify";
import { mysql } from "@assent/client/mysql2";
import { postgres } from "@assent/client/pg";
import express from "express";
import createFastify, { type FastifyRequest } from "fastify";
import mysql2 from "mysql2/promise";
import pg from "pg";
import { coordinator, eventually, insert, POST, serve, Site } from "./support.mjs";

const beta = await Site.open("BETA");
const gamma = await Site.open("GAMMA");
const pgPool = new pg.Pool({ connectionString: beta.url, max: 1 });
const mysqlPool = mysql2.createPool({ uri: gamma.url, connectionLimit: 1 });
const services = { beta: beta.assent(postgres(pgPool)), gamma: gamma.assent(mysql(mysqlPool)) };
const initiator = new Assent({ coordinators: coordinator });

let latest: Transaction<unknown>;

async function act(mode: string, tx: Transaction<unknown>, self: string, other: string): Promise<unknown> {
    latest = tx;
    if (mode === "throw") throw new Error('Declined: "zu groß"\n');
    if (mode === "relay" || mode === "relay-bigint") await tx.fetch(`${other}/do/return`, POST);
    if (mode === "relay-failure") await tx.fetch(`${other}/do/throw`, POST);
    if (mode === "circle") await tx.fetch(`${self}/do/return`, POST);
    return mode === "nothing" ? undefined : { done: mode.endsWith("bigint") ? 1n : true };
}

const app = express().set("env", "test");
app.post(
    "/do/:mode",
    expressBranch(services.beta, async ({ params: { mode = "" } }, db, tx): Promise<unknown> => {
        if (mode.startsWith("send")) tx.response.status(201).json({ done: true });
        await db.query(insert(tx.id));
        if (mode === "status") return tx.response.status(422).json({ done: false });
        if (mode === "stream") tx.response.write("early");
        return act(mode.replace("send-", ""), tx, server.url, fastifyUrl);
    }),
);
app.all("/plain", (_, response) => response.json({}));
const server = await serve(app);

const fastify = createFastify({ forceCloseConnections: true });
fastify.post(
    "/do/:mode",
    fastifyBranch(
        services.gamma,
        async ({ params: { mode } }: FastifyRequest<{ Params: { mode: string } }>, db, tx): Promise<unknown> => {
            if (mode.startsWith("send")) await tx.reply.code(201).send({ done: true });
            await db.query(insert(tx.id));
            if (mode === "status") return tx.reply.code(422).send({ done: false });
            if (mode === "stream") tx.reply.raw.write("early");
            return act(mode.replace("send-", ""), tx, fastifyUrl, server.url);
        },
    ),
);
fastify.all("/plain", async () => ({}));
const fastifyUrl = await fastify.listen({ port: 0, host: "127.0.0.1" });
after(() => Promise.all([server.close(), fastify.close(), pgPool.end(), mysqlPool.end(), beta.close(), gamma.close()]));

for (const [name, url, site, other, service] of [
    ["Express", server.url, beta, gamma, services.beta],
    ["Fastify", fastifyUrl, gamma, beta, services.gamma],
] as const) {
    const bare = (headers: Record<string, string>, mode = "return") => fetch(`${url}/do/${mode}`, { ...POST, headers });
    async function assertAborts(expected: assert.AssertPredicate, work: (tx: Transaction<undefined>) => unknown) {
        let id: string = randomUUID();
        await assert.rejects(
            initiator.transaction((tx) => {
                id = tx.id;
                return work(tx);
            }),
            expected,
        );
        await site.assertAbsent(id);
        await other.assertAbsent(id);
    }

    describe(name, { timeout: 120_000 }, () => {
        for (const [mode, status, body] of [
            ["return", 200, '{"done":true}'],
            ["send", 201, '{"done":true}'],
            ["nothing", 200, ""],
        ] as const) {
            it(`commits with the handler "${mode}"`, async () => {
                const { id, response } = await initiator.transaction(async (tx) => ({
                    id: tx.id,
                    response: await tx.fetch(`${url}/do/${mode}`, POST),
                }));
                assert.deepEqual([response.status, await response.text()], [status, body]);
                await site.assertPresent(id);
            });
        }

        for (const mode of ["throw", "send-throw", "status", "bigint", "stream", "relay-failure", "circle"]) {
            it(`aborts with the handler "${mode}", although the caller ignores the response`, () =>
                assertAborts(TransactionAbortedError, async (tx) => {
                    assert.equal((await tx.fetch(`${url}/do/${mode}`, POST)).status, mode === "status" ? 422 : 500);
                }));
        }

        for (const protocol of ["TWO_PHASE", "PAXOS_COMMIT"] as const) {
            it(`commits a chain of services with ${protocol}`, async () => {
                const id = await initiator.transaction({ protocol }, (tx) =>
                    tx.fetch(`${url}/do/relay`, POST).then(() => tx.id),
                );
                await site.assertPresent(id);
                await other.assertPresent(id);
            });
        }

        it("lets an optional call fail only if its rollback undid everything", async () => {
            const optional = { ...POST, optional: true };
            await site.assertAbsent(
                await initiator.transaction((tx) => tx.fetch(`${url}/do/throw`, optional).then(() => tx.id)),
            );
            await assertAborts(/VOTE_NO/, (tx) => tx.fetch(`${url}/do/relay-bigint`, optional));
        });

        it("leaves no locks for an invented transaction", async () => {
            const id = randomUUID().replaceAll("-", "").padStart(40, "0");
            assert.equal((await bare({ "assent-transaction": id })).ok, false);
            await site.assertAbsent(id);
        });

        it("aborts if the handler attempts more work after its response", () =>
            assertAborts(/has ended/, async (tx) => {
                await tx.fetch(`${url}/do/return`, POST);
                await assert.rejects(latest.fetch(url));
                await eventually(async () =>
                    assert.match(await (await fetch(`${coordinator}/v1/transactions/${tx.id}`)).text(), /ABORTED/),
                );
            }));

        it("aborts after a second call", () =>
            assertAborts(/branch-prepared/, async (tx) => {
                await tx.fetch(`${url}/do/return`, POST);
                await tx.fetch(`${url}/do/return`, POST);
            }));

        it("rejects a duplicate call after the commit", async () => {
            const id = await initiator.transaction((tx) => tx.fetch(`${url}/do/return`, POST).then(() => tx.id));
            await site.assertPresent(id);
            assert.match(await (await bare({ "assent-transaction": id })).text(), /transaction-over/);
        });

        it("aborts if the response header does not reach the initiator", async () => {
            for (const mode of ["return", "relay-failure"])
                await assertAborts(TransactionAbortedError, (tx) => bare({ "assent-transaction": tx.id }, mode));
        });

        it("aborts after an error status or a write without a branch, unless the call is optional", async () => {
            await assertAborts(/404/, (tx) => tx.fetch(`${url}/missing`, POST));
            await assertAborts(/reported no branch/, (tx) => tx.fetch(`${url}/plain`, POST).catch(() => {}));
            await initiator.transaction(async (tx) => {
                await tx.fetch(`${url}/plain`);
                for (const path of ["plain", "missing"]) await tx.fetch(`${url}/${path}`, { ...POST, optional: true });
            });
        });

        it("rejects missing and malformed headers", async () => {
            assert.equal((await bare({})).status, 428);
            assert.equal((await bare({ "assent-transaction": "it's" })).status, 400);
            for (const header of ["assent-timeout", "assent-waiting", "assent-branches"])
                assert.equal((await bare({ "assent-transaction": "0".repeat(40), [header]: '"' })).status, 400);
        });

        it("responds with 503 while the pool is exhausted, and recovers", async () => {
            await (service as Assent<unknown>).transaction(async ({ id }) => {
                assert.equal((await bare({ "assent-transaction": id, "assent-timeout": "PT0.1S" })).status, 503);
            });
            await initiator.transaction((tx) => tx.fetch(`${url}/do/return`, POST));
        });
    });
}
