// A bank with the tables and the main routes of the Spring sample bank, so that the two can exchange money.
import { randomUUID } from "node:crypto";
import { URL } from "node:url";
import { Assent, TransactionAbortedError, TransactionAlreadyCommittedError } from "@assent/client";
import { branch, endpoints } from "@assent/client/express";
import { postgres } from "@assent/client/pg";
import express from "express";
import pg from "pg";

const { env } = process;
const pool = new pg.Pool({ connectionString: env.DATABASE_URL }).on("error", console.error);
const cluster = {
    coordinators: env.ASSENT_COORDINATORS,
    propagationHosts: env.ASSENT_PROPAGATION_HOSTS,
    secret: env.ASSENT_SECURITY_SECRET,
};
const assent = new Assent({
    ...cluster,
    participant: { id: env.ASSENT_PARTICIPANT, resolver: env.ASSENT_RESOLVER, instanceUrl: env.ASSENT_INSTANCE_URL },
    database: postgres(pool),
});
// A transfer calls both banks over HTTP, and either can be this one. It therefore has no branch of its own.
const initiator = new Assent({ ...cluster, name: env.ASSENT_PARTICIPANT });

await pool.query(`
  CREATE TABLE IF NOT EXISTS account (
    id varchar(64) PRIMARY KEY,
    opening_balance numeric(15, 2) NOT NULL,
    balance numeric(15, 2) NOT NULL CHECK (balance >= 0));
  CREATE TABLE IF NOT EXISTS ledger (
    effect_id uuid PRIMARY KEY,
    transaction_id varchar(40) NOT NULL,
    call_id varchar(64) NOT NULL,
    account varchar(64) NOT NULL REFERENCES account (id),
    amount numeric(15, 2) NOT NULL)`);

function fail(status, message) {
    throw Object.assign(new Error(message), { status });
}

function money(value, minimum) {
    const valid = /^\d{1,13}(\.\d\d?)?$/.test(value) && Number(value) >= minimum;
    return valid ? String(value) : fail(400, `Give an amount of at least ${minimum}, with at most two decimals.`);
}

function accountUrl(side) {
    const bank = URL.canParse(side?.bank) ? new URL(side.bank) : undefined;
    if (!["127.0.0.1", "localhost"].includes(bank?.hostname) || !/^[\w.-]{1,64}$/.test(side.account ?? "")) {
        fail(400, "from and to each need an account ID and the URL of a bank on this machine.");
    }
    return `${bank.origin}/accounts/${side.account}`;
}

const view = (row) => (row ? { id: row.id, balance: Number(row.balance) } : fail(404, "No such account."));
const find = async (id) => view((await pool.query("SELECT * FROM account WHERE id = $1", [id])).rows[0]);

const move = (sign) =>
    branch(assent, async (request, db, tx) => {
        const values = [request.params.id, sign + money(request.body?.amount, 0.01)];
        const { rows } = await db
            .query("UPDATE account SET balance = balance + $2 WHERE id = $1 RETURNING *", values)
            .catch((error) => (error.code === "23514" ? fail(422, "Insufficient funds.") : Promise.reject(error)));
        const account = view(rows[0]);
        const call = request.get("Call-Id") ?? randomUUID();
        await db.query("INSERT INTO ledger VALUES ($1, $2, $3, $4, $5)", [randomUUID(), tx.id, call, ...values]);
        return account;
    });

const app = express().use(endpoints(assent), express.json());
app.get("/accounts", async (_, response) => {
    response.json((await pool.query("SELECT * FROM account ORDER BY id")).rows.map(view));
});
app.get("/accounts/:id", async ({ params }, response) => response.json(await find(params.id)));
app.put("/accounts/:id", async ({ params, body }, response) => {
    const values = [params.id, money(body?.balance, 0)];
    const { rowCount } = await pool.query("INSERT INTO account VALUES ($1, $2, $2) ON CONFLICT DO NOTHING", values);
    response.status(rowCount ? 201 : 200).json(await find(params.id));
});
app.post("/accounts/:id/debit", move("-"));
app.post("/accounts/:id/credit", move("+"));

app.post("/transfers", async (request, response) => {
    const { from, to, amount, protocol, timeout, repeat = 1 } = request.body ?? {};
    if (!Number.isInteger(repeat) || repeat < 1 || repeat > 100) fail(400, "Give a repeat from 1 to 100.");
    // All transfers lock accounts in the same order, so they cannot deadlock.
    const urls = [`${accountUrl(from)}/debit`, `${accountUrl(to)}/credit`]
        .sort()
        .flatMap((url) => Array(repeat).fill(url));
    const body = JSON.stringify({ amount: Number(money(amount, 0.01)) });
    const idempotencyKey = request.get("Idempotency-Key");
    const options = { name: "transfer", protocol, timeout, idempotencyKey, fingerprint: idempotencyKey && urls + body };
    const transaction = await initiator
        .transaction(options, async (tx) => {
            for (const url of urls) {
                const reply = await tx.fetch(url, {
                    method: "POST",
                    headers: { "content-type": "application/json" },
                    body,
                });
                await reply.text();
            }
            return tx.id;
        })
        .catch((error) =>
            error instanceof TransactionAlreadyCommittedError ? error.transactionId : Promise.reject(error),
        );
    response.json({ transaction, outcome: "COMMITTED" });
});

app.use((error, _, response, next) => {
    if (response.headersSent) return next(error);
    const aborted = error instanceof TransactionAbortedError;
    const status = aborted ? 409 : (error.status ?? 500);
    const outcome = error.transactionId && (aborted ? "ABORTED" : "UNKNOWN");
    response
        .status(status)
        .type("application/problem+json")
        .json({ status, detail: error.message, transaction: error.transactionId, outcome });
});

app.listen(Number(env.PORT), "127.0.0.1");
