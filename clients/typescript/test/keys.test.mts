import assert from "node:assert/strict";
import { createHash, randomUUID } from "node:crypto";
import { text } from "node:stream/consumers";
import { after, describe, it } from "node:test";
import { Assent, type Database, TransactionAbortedError, TransactionAlreadyCommittedError } from "@assent/client";
import { mysql } from "@assent/client/mysql2";
import { postgres } from "@assent/client/pg";
import mysql2 from "mysql2/promise";
import pg from "pg";
import { coordinator, ignore, insert, POST, serve, Site } from "./support.mjs";

type Db = { query(sql: string): Promise<unknown> };

const [alpha, gamma] = [await Site.open("ALPHA"), await Site.open("GAMMA")];
const pgPool = new pg.Pool({ connectionString: alpha.url });
const mysqlPool = mysql2.createPool(gamma.url);
/** Stands for coordinators that were restored from an earlier backup. */
const restored = await serve((request, response) => {
    assert.equal(request.method, "GET");
    response.writeHead(410).end(JSON.stringify({ type: "urn:assent:problem:expired" }));
});
after(() => Promise.all([restored.close(), pgPool.end(), mysqlPool.end(), alpha.close(), gamma.close()]));

const mustNotRun = () => assert.fail("The callback has run");

for (const [site, database] of [
    [alpha, postgres(pgPool)],
    [gamma, mysql(mysqlPool)],
] as [Site, Database<Db>][]) {
    const assent = site.assent(database);

    describe(`idempotency keys on ${database.driver}`, () => {
        for (const writes of [true, false]) {
            it(`keep the result of a callback that ${writes ? "writes" : "only calls"} after a restore`, async () => {
                const options = { idempotencyKey: randomUUID(), fingerprint: "10", storeResult: true };
                const receipt = { total: 10n, at: new Date(), note: "café ☕ 'sure' \\ ?" };
                await assent.transaction(options, async ({ db }) => {
                    if (writes) await db.query(insert(options.idempotencyKey));
                    return receipt;
                });

                const later = site.assent(database, restored.url);
                assert.deepEqual(await later.transaction(options, mustNotRun), receipt);
                await assert.rejects(later.transaction({ ...options, fingerprint: "11" }, mustNotRun), {
                    code: "idempotency-conflict",
                });
                await assert.rejects(
                    later.transaction({ ...options, storeResult: false }, mustNotRun),
                    TransactionAlreadyCommittedError,
                );
            });
        }

        it("give concurrent duplicates one result", async () => {
            const options = { idempotencyKey: randomUUID(), storeResult: true };
            const results = await Promise.all([1, 2, 3].map((number) => assent.transaction(options, () => number)));
            assert.equal(new Set(results).size, 1);
        });

        it("abort if the result cannot be stored, and then store an undefined one", async () => {
            const options = { idempotencyKey: randomUUID(), storeResult: true };
            await assert.rejects(
                assent.transaction(options, ({ db }) => db.query(insert(options.idempotencyKey)).then(() => new Map())),
                /result cannot be stored/,
            );
            await site.assertAbsent(options.idempotencyKey);
            await assent.transaction(options, ignore);
            assert.equal(await assent.transaction(options, mustNotRun), undefined);
        });

        it("abort before the callback if the row appears after the search", async (t) => {
            const key = randomUUID();
            const hash = createHash("sha256").update(`${site.participant.id}\n${key}`).digest("hex");
            const first = await assent.transaction({ idempotencyKey: randomUUID() }, (tx) => tx.id);
            const slow = await serve((request, response) => {
                void (async () => {
                    await site.query(`UPDATE assent_key SET key_hash = '${hash}' WHERE transaction_id = '${first}'`);
                    const headers = { "content-type": "application/json" };
                    const reply = await fetch(coordinator + request.url, {
                        ...POST,
                        headers,
                        body: await text(request),
                    });
                    response.writeHead(reply.status, headers).end(await reply.text());
                })();
            });
            t.after(slow.close);

            await assert.rejects(
                site.assent(database, slow.url).transaction({ idempotencyKey: key }, mustNotRun),
                TransactionAbortedError,
            );
        });
    });
}

it("commits a key whose callback makes its branch read-only", async () => {
    const assent = alpha.assent(postgres(pgPool));
    const options = { idempotencyKey: randomUUID() };
    await assent.transaction(options, ({ db }) => db.query("SET TRANSACTION READ ONLY"));
    await assert.rejects(assent.transaction(options, mustNotRun), TransactionAlreadyCommittedError);
});

it("rejects storeResult in a service without a database", async () => {
    const assent = new Assent({ coordinators: coordinator, name: "gateway" });
    await assert.rejects(assent.transaction({ idempotencyKey: "7", storeResult: true }, mustNotRun), /own database/);
});
