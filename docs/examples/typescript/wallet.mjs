import express from "express";
import pg from "pg";
import { Assent } from "@assent/client";
import { branch } from "@assent/client/express";
import { postgres } from "@assent/client/pg";

export const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on("error", console.error);
export const assent = new Assent({
  coordinators: "http://127.0.0.1:8080",
  participant: { id: "wallet", resolver: "http://127.0.0.1:8090" },
  database: postgres(pool),
});
const app = express().use(express.json());
const credit = branch(assent, async ({ params, body }, db) => {
  const result = await db.query("UPDATE account SET balance = balance + $1 WHERE id = $2", [body.amount, params.id]);
  if (result.rowCount === 0) throw new Error("No such account");
  return { credited: body.amount };
});
app.post("/accounts/:id/credit", credit);
export const server = app.listen(3000, "127.0.0.1");
