// Arguments: the port, and the URLs of the database, the coordinator and the resolver.
import express from "express";
import pg from "pg";
import { Assent } from "@assent/client";
import { branch } from "@assent/client/express";
import { postgres } from "@assent/client/pg";

const [port, connectionString, coordinators, resolver] = process.argv.slice(2);
const pool = new pg.Pool({ connectionString });
await pool.query("CREATE TABLE account AS SELECT 100 AS balance");
const assent = new Assent({ coordinators, participant: { id: "wallet", resolver }, database: postgres(pool) });

const credit = branch(assent, async ({ params }, db) => {
  await db.query("UPDATE account SET balance = balance + $1", [params.amount]);
  return {};
});
express()
  .post("/credit/:amount", credit)
  .get("/balance", async (_, response) => response.json((await pool.query("SELECT * FROM account")).rows[0].balance))
  .listen(Number(port), "127.0.0.1");
