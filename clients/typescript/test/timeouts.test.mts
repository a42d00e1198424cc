import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, describe, it } from "node:test";
import type { Database } from "@assent/client";
import { knex } from "@assent/client/knex";
import { mysql } from "@assent/client/mysql2";
import { postgres } from "@assent/client/pg";
import createKnex from "knex";
import mysql2 from "mysql2/promise";
import pg from "pg";
import { ignore, insert, Site } from "./support.mjs";

const [alpha, gamma] = [await Site.open("ALPHA"), await Site.open("GAMMA")];
const pgPool = new pg.Pool({ connectionString: alpha.url });
const mysqlPool = mysql2.createPool(gamma.url);
const builder = createKnex({ client: "pg", connection: alpha.url, log: { warn: ignore } });
after(() => Promise.all([alpha.close(), gamma.close(), pgPool.end(), mysqlPool.end(), builder.destroy()]));

function timeoutContract<Db>(
    name: string,
    site: Site,
    database: Database<Db>,
    run: (db: Db, sql: string, timeout?: number) => PromiseLike<unknown>,
): void {
    const assent = site.assent(database);

    /** Sends an insert that waits for a lock until its timeout, and then lets it succeed. */
    async function insertAfterTimeout(db: Db, id: string): Promise<void> {
        const holder = site.postgres ? new pg.Client(site.url) : await mysql2.createConnection(site.url);
        if (holder instanceof pg.Client) await holder.connect();
        const query = (sql: string) => (holder as { query(sql: string): Promise<unknown> }).query(sql);
        try {
            await query("BEGIN");
            await query(insert(id));
            await assert.rejects(async () => run(db, insert(id), 20), /timeout/i);
        } finally {
            await holder.end();
        }
    }

    describe(`a query timeout of ${name}`, () => {
        it("aborts if the callback continues", async () => {
            const id = randomUUID();
            await assert.rejects(
                assent.transaction(async ({ db }) => {
                    await insertAfterTimeout(db, id);
                    await run(db, "SAVEPOINT later");
                    await run(db, "ROLLBACK TO later");
                }),
                { name: "UsageError", message: /timed out.*savepoint/ },
            );
            await site.assertAbsent(id);
        });

        it("commits the other work after a rollback to an earlier savepoint", async () => {
            const [kept, undone] = [randomUUID(), randomUUID()];
            await assent.transaction(async ({ db }) => {
                await run(db, "SAVEPOINT earlier");
                await insertAfterTimeout(db, undone);
                await run(db, "ROLLBACK TO earlier");
                await run(db, insert(kept));
            });
            await site.assertPresent(kept);
            await site.assertAbsent(undone);
        });
    });
}

timeoutContract("pg", alpha, postgres(pgPool), (db, text, timeout) =>
    db.query({ text, query_timeout: timeout } as pg.QueryConfig),
);
timeoutContract("mysql2", gamma, mysql(mysqlPool), (db, sql, timeout) =>
    db.query(timeout ? { sql, timeout } : { sql }),
);
timeoutContract("Knex", alpha, knex(builder), (db, sql, timeout) =>
    timeout ? db.raw(sql).timeout(timeout) : db.raw(sql),
);

it("aborts if a statement succeeds although Knex has tried to cancel it", async () => {
    const id = randomUUID();
    const sql = `DO $$ BEGIN PERFORM pg_sleep(20); EXCEPTION WHEN query_canceled THEN ${insert(id)}; END $$`;
    await assert.rejects(
        alpha.assent(knex(builder)).transaction(async ({ db }) => {
            await assert.rejects(db.raw(sql).timeout(200, { cancel: true }), /timeout/);
            await db.raw("SELECT 1");
        }),
        { name: "UsageError", message: /timed out.*savepoint/ },
    );
    await alpha.assertAbsent(id);
});

it("commits the other work on MariaDB after Knex has canceled a statement", async (t) => {
    const mariadb = createKnex({ client: "mysql2", connection: gamma.url, log: { warn: ignore } });
    t.after(() => mariadb.destroy());
    const id = randomUUID();
    const locked = insert(randomUUID());
    await mariadb.transaction(async (holder) => {
        await holder.raw(locked);
        await gamma.assent(knex(mariadb)).transaction(async ({ db }) => {
            await assert.rejects(db.raw(locked).timeout(200, { cancel: true }), /timeout/);
            await db.raw(insert(id));
        });
    });
    await gamma.assertPresent(id);
});
