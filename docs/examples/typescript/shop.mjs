import pg from "pg";
import { Assent } from "@assent/client";
import { postgres } from "@assent/client/pg";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on("error", console.error);
const assent = new Assent({
  coordinators: "http://127.0.0.1:8080",
  participant: { id: "shop", resolver: "http://127.0.0.1:8091" },
  database: postgres(pool),
});
await assent.transaction({ timeout: "30s" }, async (tx) => {
  await tx.db.query("UPDATE account SET balance = balance - 10 WHERE id = 'ann'");
  await tx.fetch("http://127.0.0.1:3000/accounts/ann/credit", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ amount: 10 }),
  });
});
console.log("Committed:", (await pool.query("SELECT * FROM account")).rows);
await pool.end();
