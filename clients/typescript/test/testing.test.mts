import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, describe, it } from "node:test";
import { Assent, type Database, TransactionAbortedError, TransactionAlreadyCommittedError } from "@assent/client";
import { branch } from "@assent/client/express";
import { branch as honoBranch } from "@assent/client/hono";
import { mysql } from "@assent/client/mysql2";
import { postgres } from "@assent/client/pg";
import { useLocalTransactions } from "@assent/client/testing";
import express from "express";
import { Hono } from "hono";
import mysql2 from "mysql2/promise";
import pg from "pg";
import { coordinator, ignore, insert, POST, serve, Site } from "./support.mjs";

type Db = { query(sql: string): Promise<unknown> };

/** Stands for the coordinator and the resolver, which a unit test must not need. */
const absent = await serve((request) => assert.fail(`Unexpected request to ${request.url}`));
const [alpha, gamma] = [await Site.open("ALPHA"), await Site.open("GAMMA")];
// The search path hides the resolver's routines, and the resolver has another participant ID.
await alpha.query("CREATE SCHEMA IF NOT EXISTS ts_unit; CREATE OR REPLACE VIEW ts_unit.ts_item AS TABLE ts_item");
const pgPool = new pg.Pool({ connectionString: alpha.url, max: 2, options: "-c search_path=ts_unit" });
const mysqlPool = mysql2.createPool({ uri: gamma.url, connectionLimit: 2 });
after(() => Promise.all([absent.close(), pgPool.end(), mysqlPool.end(), alpha.close(), gamma.close()]));

async function start(site: Site, database: Database<Db>) {
    const assent = new Assent({
        coordinators: absent.url,
        participant: { id: "unit", resolver: absent.url },
        database,
    });
    const app = express()
        .set("env", "test")
        .post(
            "/:mode/:id",
            branch(assent, async ({ params: { mode, id = "" } }, db, tx) => {
                await db.query(insert(id));
                if (mode === "throw") throw new Error("Declined");
                if (mode === "status") tx.response.status(422);
                if (mode === "commit") await db.query("COMMIT").catch(ignore);
                if (mode === "relay") await tx.fetch(`${absent.url}/fine`, POST);
                return {};
            }),
        );
    const server = await serve(app);
    after(server.close);
    const fetch = ({ url }: Request) => new Response(null, { status: url.endsWith("fine") ? 204 : 402 });
    return { site, assent, url: server.url, local: useLocalTransactions(assent, { fetch }) };
}

for (const { site, assent, url, local } of [
    await start(alpha, postgres(pgPool)),
    await start(gamma, mysql(mysqlPool)),
]) {
    describe(`Local transactions on ${site.postgres ? "PostgreSQL" : "MariaDB"}`, { timeout: 120_000 }, () => {
        for (const [mode, status] of Object.entries({
            return: 200,
            relay: 200,
            throw: 500,
            status: 422,
            commit: 500,
        })) {
            it(`${status === 200 ? "commit" : "roll back"} the route "${mode}"`, async () => {
                const id = randomUUID();
                const response = await local.call((headers) => fetch(`${url}/${mode}/${id}`, { ...POST, headers }));
                assert.equal(response.status, status);
                await (response.ok ? site.assertPresent(id) : site.assertAbsent(id));
            });
        }

        it("commit an initiator once for each key", async () => {
            const id = randomUUID();
            const attempt = () =>
                assent.transaction({ idempotencyKey: id, labels: { attempt: randomUUID() } }, async (tx) => {
                    await tx.db.query(insert(id));
                    await tx.fetch(`${absent.url}/fine`, POST);
                });
            await attempt();
            await site.assertPresent(id);
            await assert.rejects(attempt(), TransactionAlreadyCommittedError);
        });

        it("return the stored result to a repeated call", async () => {
            const options = { idempotencyKey: randomUUID(), storeResult: true };
            assert.equal(await assent.transaction(options, () => 1), 1);
            assert.equal(await assent.transaction(options, () => 2), 1);
        });

        it("abort an initiator that ignores a failed call", async () => {
            const id = randomUUID();
            await assert.rejects(
                assent.transaction(({ db, fetch }) =>
                    db.query(insert(id)).then(() => fetch(`${absent.url}/declined`, POST)),
                ),
                TransactionAbortedError,
            );
            await site.assertAbsent(id);
        });

        it("reject a second call, and roll back the branch that the first has prepared", async (t) => {
            const caller = new Assent({ coordinators: absent.url });
            t.after(useLocalTransactions(caller).restore);
            const ids = [randomUUID(), randomUUID()];
            await assert.rejects(
                caller.transaction(async (tx) => {
                    for (const id of ids) await tx.fetch(`${url}/return/${id}`, POST);
                }),
                /Send a list/,
            );
            for (const id of ids) await site.assertAbsent(id);
        });

        it("reject the call of a real transaction", async () => {
            const id = randomUUID();
            await assert.rejects(
                new Assent({ coordinators: coordinator }).transaction((tx) => tx.fetch(`${url}/return/${id}`, POST)),
                /in a test with local transactions/,
            );
            await site.assertAbsent(id);
        });
    });
}

it("raises the isolation level of a local transaction with its first statement", async (t) => {
    const assent = alpha.assent(postgres(pgPool));
    t.after(useLocalTransactions(assent).restore);
    const { rows } = await assent.transaction(async ({ db }) => {
        await db.query("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
        return db.query("SHOW transaction_isolation");
    });
    assert.deepEqual(rows, [{ transaction_isolation: "serializable" }]);
});

it("runs a Hono branch through app.request, but only with local transactions", async () => {
    const assent = alpha.assent(postgres(pgPool));
    const app = new Hono()
        .onError((error, c) => c.text(error.message, 500))
        .post(
            "/:status/:id",
            honoBranch(assent, async (c, db) => {
                const { status, id = "" } = c.req.param();
                await db.query(insert(id));
                if (status === "500") throw new Error("Declined");
                return c.json({}, Number(status) as 201);
            }),
        );
    const local = useLocalTransactions(assent);
    for (const status of [201, 422, 500]) {
        const id = randomUUID();
        const response = await local.call((headers) => app.request(`/${status}/${id}`, { ...POST, headers }));
        assert.equal(response.status, status);
        await (response.ok ? alpha.assertPresent(id) : alpha.assertAbsent(id));
    }
    local.restore();
    assert.match(await (await app.request("/201/none", POST)).text(), /useLocalTransactions/);
});

it("returns an instance to its coordinator", async () => {
    const assent = new Assent({ coordinators: coordinator });
    const isKnown = () =>
        assent.transaction(async ({ id }) => (await fetch(`${coordinator}/v1/transactions/${id}`)).text());
    const local = useLocalTransactions(assent);
    assert.doesNotMatch(await isKnown(), /ACTIVE/);
    local.restore();
    assert.match(await isKnown(), /ACTIVE/);
});

it("refuses to start in production", (t) => {
    const { env } = process;
    t.after(() => (process.env = env));
    process.env = { ...env, NODE_ENV: "production" };
    assert.throws(() => useLocalTransactions(new Assent({ coordinators: coordinator })), /NODE_ENV is production/);
});
