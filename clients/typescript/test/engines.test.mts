import assert from "node:assert/strict";
import { once } from "node:events";
import { after, it } from "node:test";
import { mysql } from "@assent/client/mysql2";
import mysql2 from "mysql2/promise";
import { insert, Site } from "./support.mjs";

const site = await Site.open("GAMMA");
const pool = mysql2.createPool(site.url);
const assent = site.assent(mysql(pool));
after(() => Promise.all([site.close(), pool.end()]));

/** Creates a table with one row until the test ends. */
async function createTable(t: { after(hook: () => unknown): void }, engine: string): Promise<void> {
    await site.query(`CREATE OR REPLACE TABLE ts_legacy ENGINE = ${engine} SELECT 1 AS id`);
    t.after(() => site.query("DROP TABLE ts_legacy"));
}

for (const engine of ["MyISAM", "MEMORY"]) {
    it(`aborts and names the table after a write to a table of ${engine}`, async (t) => {
        await createTable(t, engine);
        let id = "";
        await assert.rejects(
            assent.transaction(async (tx) => {
                await tx.db.query(insert((id = tx.id)));
                await tx.db.query("INSERT INTO ts_legacy VALUES (2)");
            }),
            { name: "UsageError", message: /cannot roll back.*ts_legacy.*InnoDB/ },
        );
        await site.assertAbsent(id);
    });
}

for (const engine of ["MyISAM", "Aria"]) {
    it(`warns if a rollback leaves a write to a table of ${engine}`, { timeout: 20_000 }, async (t) => {
        await createTable(t, engine);
        const warning = once(process, "warning");
        await assert.rejects(
            assent.transaction(async ({ db }) => {
                await db.query("INSERT INTO ts_legacy VALUES (2)");
                throw new Error("Declined");
            }),
            /Declined/,
        );
        assert.match(String((await warning)[0]), /cannot roll back.*ts_legacy/);
    });

    it(`commits after a read of a table of ${engine}`, async (t) => {
        await createTable(t, engine);
        const id = await assent.transaction(async ({ db, id }) => {
            await db.query("SELECT * FROM ts_legacy");
            await db.query(insert(id));
            return id;
        });
        await site.assertPresent(id);
    });
}

it("commits after a write to a temporary MEMORY table", async () => {
    const id = await assent.transaction(async ({ db, id }) => {
        await db.query("CREATE TEMPORARY TABLE ts_scratch ENGINE = MEMORY SELECT 1 AS id");
        await db.query(insert(id));
        return id;
    });
    await site.assertPresent(id);
});
