// Tests that concurrent callers see the same results, errors, lock waits and rows in branches as in local transactions.
// Caller B is a called service, and the other callers are initiators. The local run provides the expected transcript.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { after, describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Assent, type Database, type Isolation } from "@assent/client";
import { mysql } from "@assent/client/mysql2";
import { postgres } from "@assent/client/pg";
import mysql2 from "mysql2/promise";
import pg from "pg";
import { type Execute, play, scriptsFor, type Transactional } from "./interleavings.mjs";
import { coordinator, ignore, POST, serve, Site } from "./support.mjs";

type Level = Isolation | undefined;

const LEVELS: Level[] = [undefined, "read uncommitted", "read committed", "repeatable read", "serializable"];
/** A commit that the database rejects aborts the transaction, with the database's error as the cause. */
const ABORTED_COMMIT = "commit -> TransactionAbortedError of error";

interface Library<Db> {
    database: Database<Db>;
    connect(): Promise<Db & { release(): void }>;
    execute(db: Db): Execute;
    close(): Promise<void>;
}

const beta = await Site.open("BETA");
const gamma = await Site.open("GAMMA");
const initiator = new Assent({ coordinators: coordinator });
const handlers = new Map<string, (request: IncomingMessage, response: ServerResponse) => void>();
const server = await serve((request, response) => handlers.get(request.url ?? "")?.(request, response));
after(() => Promise.all([beta.close(), gamma.close(), server.close()]));

// New statistics could change a plan, and with it the predicate locks.
const TABLE = "CREATE TABLE IF NOT EXISTS parity_row (id INT PRIMARY KEY, val INT, code INT UNIQUE)";
await beta.query(`${TABLE} WITH (autovacuum_enabled = false)`);
await gamma.query(TABLE);
for (const site of [beta, gamma]) await site.query("CREATE TABLE IF NOT EXISTS parity_mark (id INT)");
// With statistics, PostgreSQL prefers to scan a small table, which conflicts with every writer.
await beta.query("ANALYZE assent_branch");

function pgLibrary(): Library<pg.ClientBase> {
    const pool = new pg.Pool({ connectionString: beta.url, options: "-c deadlock_timeout=20ms" });
    return {
        database: postgres(pool),
        connect: () => pool.connect(),
        execute: (db) => async (text) => {
            const { command, rows, rowCount } = await db.query({ text, rowMode: "array" });
            return command === "SELECT" ? rows : (rowCount ?? 0);
        },
        close: () => pool.end(),
    };
}

function mysqlLibrary(snapshotIsolation: string | undefined): Library<mysql2.Connection> {
    const pool = mysql2.createPool(gamma.url);
    if (snapshotIsolation)
        pool.pool.on("connection", (db) => db.query(`SET innodb_snapshot_isolation = ${snapshotIsolation}`));
    return {
        database: mysql(pool),
        connect: () => pool.getConnection(),
        execute: (db) => async (sql) => {
            const [result] = await db.query({ sql, rowsAsArray: true });
            return Array.isArray(result) ? (result as unknown[][]) : result.affectedRows;
        },
        close: () => pool.end(),
    };
}

function local<Db>(site: Site, library: Library<Db>, isolation: Level): Transactional {
    return async (work) => {
        const db = await library.connect();
        const execute = library.execute(db);
        try {
            const setLevel = isolation ? [`SET TRANSACTION ISOLATION LEVEL ${isolation}`] : [];
            for (const sql of site.postgres ? ["BEGIN", ...setLevel] : [...setLevel, "BEGIN"]) await execute(sql);
            await work(execute);
            await execute("COMMIT");
        } catch (error) {
            await execute("ROLLBACK");
            throw error;
        } finally {
            db.release();
        }
    };
}

function distributed<Db>(assent: Assent<Db>, library: Library<Db>, isolation: Level): Transactional {
    const options = isolation ? { isolation } : {};
    return async (work, caller) => {
        const run = ({ db, id }: { db: Db; id: string }) => work(library.execute(db)).then(() => id);
        const id = await (caller === "B"
            ? inCalledService((request, response) => assent.branch(request, response, run, options))
            : assent.transaction({ ...options, timeout: 60_000 }, run));
        // On a slow machine, a commit returns before the resolver has completed the branch.
        const view = async () => (await fetch(`${coordinator}/v1/transactions/${id}`)).json();
        while (((await view()) as { state: string }).state !== "COMMITTED") await sleep(2);
    };
}

/** Handles one call of a new transaction. Returns or throws what the called service sees. */
async function inCalledService<T>(handle: (request: IncomingMessage, response: ServerResponse) => Promise<T>) {
    const path = `/${randomUUID()}`;
    let handled: Promise<T> | undefined;
    handlers.set(path, (request, response) => {
        handled = handle(request, response);
        void handled.catch(ignore).then(() => response.end());
    });
    try {
        await initiator.transaction({ timeout: 60_000 }, (tx) => tx.fetch(server.url + path, POST));
    } finally {
        handlers.delete(path);
        await handled;
    }
    return handled;
}

/** A local transaction that, like a branch, starts by inserting a row into a table that the callers do not use. */
function afterInsert(transactional: Transactional): Transactional {
    return (work, caller) =>
        transactional((execute) => execute("INSERT INTO parity_mark VALUES (1)").then(() => work(execute)), caller);
}

/** At the levels in `observesInsert`, the manual documents that the row of a branch is observable. */
function parityContract<Db>(name: string, site: Site, library: Library<Db>, levels: Level[], observesInsert: Level[]) {
    const assent = site.assent(library.database);
    const scripts = scriptsFor(site);
    describe(`on ${name}`, () => {
        after(() => library.close());

        for (const [title, script] of scripts) {
            it(`see the same in branches as in local transactions: ${title}`, async () => {
                for (const level of levels) {
                    const plain = local(site, library, level);
                    const oracle = await play(
                        site,
                        script,
                        observesInsert.includes(level) ? afterInsert(plain) : plain,
                    );
                    const transcript = await play(site, script, distributed(assent, library, level));
                    const expected = oracle.map((line) => line.replace("commit -> error", ABORTED_COMMIT));
                    assert.deepEqual({ level, transcript }, { level, transcript: expected });
                }
            });
        }

        it("wait for a lock and lose an update in local transactions", async () => {
            const script = scripts.get("P4 lost update")!;
            const transcript = await play(site, script, local(site, library, "read committed"));
            assert.ok(transcript.includes("B: UPDATE parity_row SET val = ? + 2 WHERE id = 1 -> waits"));
            assert.equal(transcript.at(-1), "rows [[1,12],[2,20]]");
        });
    });
}

const hasVariable = (await gamma.query("SHOW VARIABLES LIKE 'innodb_snapshot_isolation'")).length > 0;
describe("concurrent callers", { concurrency: true }, () => {
    describe("with pg", { concurrency: false }, () => {
        parityContract("PostgreSQL", beta, pgLibrary(), LEVELS, ["repeatable read", "serializable"]);
    });
    describe("with mysql2", { concurrency: false }, () => {
        parityContract("MariaDB", gamma, mysqlLibrary(hasVariable ? "OFF" : undefined), LEVELS, []);
        if (!hasVariable) return;
        // The variable concerns the levels at which a transaction has one snapshot.
        const levels: Level[] = [undefined, "repeatable read", "serializable"];
        parityContract("MariaDB with snapshot isolation", gamma, mysqlLibrary("ON"), levels, ["serializable"]);
    });
});
