import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, it } from "node:test";
import { postgres } from "@assent/client/pg";
import pg from "pg";
import { Site } from "./support.mjs";

const alpha = await Site.open("ALPHA");
const pool = new pg.Pool({ connectionString: alpha.url, max: 1 });
const assent = alpha.assent(postgres(pool));
after(() => Promise.all([alpha.close(), pool.end()]));

it("commits after SET LOCAL ROLE, and runs deferred triggers in that role", async (t) => {
    const name = `ts_${randomUUID().slice(0, 8)}`;
    await alpha.query(`
        CREATE ROLE ${name};
        CREATE TABLE ${name} (id int);
        GRANT INSERT ON ${name}, ts_item TO ${name};
        CREATE FUNCTION ${name}() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN INSERT INTO ts_item VALUES (current_user); RETURN NULL; END';
        CREATE CONSTRAINT TRIGGER audit AFTER INSERT ON ${name} INITIALLY DEFERRED
            FOR EACH ROW EXECUTE FUNCTION ${name}()`);
    t.after(() => alpha.query(`DROP TABLE ${name}; DROP FUNCTION ${name}; DROP OWNED BY ${name}; DROP ROLE ${name}`));
    await assent.transaction(({ db }) => db.query(`SET LOCAL ROLE ${name}; INSERT INTO ${name} VALUES (1)`));
    await alpha.assertPresent(name);
    assert.deepEqual((await pool.query("SHOW role")).rows, [{ role: "none" }]);
});
