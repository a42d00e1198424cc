import type { Isolation } from "../api/database.js";
import { AssentError, BranchRejectedError, messageOf, summaryOf, UsageError, warn } from "../api/errors.js";
import type { Query } from "./connection.js";
import { describeIncompleteRollback, findIrreversibleWrite } from "./engines.js";
import { storeResult } from "./key-table.js";
import type { KeyRow } from "../scope/key-row.js";

/** The statements of one branch. Both IDs have been validated, so they are safe in SQL text. */
export interface Dialect {
    /** What becomes of the connection. MariaDB lets another session complete the branch only once it is closed. */
    readonly afterPrepare: "release" | "close" | "keep";
    /** Returns the server process on PostgreSQL. */
    enter(isolation: Isolation | undefined, millis: number): Promise<unknown>;
    /** Throws if an error that the application has caught has ended the transaction. */
    check?(): Promise<unknown>;
    /** Stores any result of the initiator's idempotency key, and prepares. */
    prepare(key?: KeyRow): Promise<void>;
    /** Commits a local transaction. Only the resolver commits a branch. */
    commit?(): Promise<unknown>;
    rollBack(): Promise<unknown>;
}

/** Returns the bytes of a transaction's ID. Four digits of base 32 are five of base 16. */
const hexOf = (transaction: string) =>
    transaction.replace(/.{4}/g, (digits) => parseInt(digits, 32).toString(16).padStart(5, "0"));

/** Returns a query for a transaction's prepared branches in the current database of PostgreSQL. */
export function preparedBranchesOf(transaction: string): string {
    const prefix = `1095979860_${Buffer.from(hexOf(transaction), "hex").toString("base64")}_`;
    return (
        "SELECT transaction FROM pg_catalog.pg_prepared_xacts " +
        `WHERE pg_catalog.starts_with(gid, '${prefix}') AND database = pg_catalog.current_database()`
    );
}

/** Returns whether any process has prepared the participant's branch. On MySQL, an open one also has a session row. */
export async function hasBranch(query: Query, postgres: boolean, id: string, participant: string): Promise<boolean> {
    if (postgres) {
        const name = Buffer.from(participant).toString("base64");
        return (await query(`${preparedBranchesOf(id)} AND pg_catalog.split_part(gid, '_', 3) = '${name}'`)).length > 0;
    }
    await query("SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED");
    const key = `transaction_id = '${id}' AND participant = '${participant}'`;
    const prepared = `fact = 'C' AND NOT EXISTS (SELECT 1 FROM assent_session WHERE ${key})`;
    const row = await query(`SELECT 1 FROM assent_branch WHERE ${key} AND ${prepared}`).finally(() =>
        query("ROLLBACK"),
    );
    return row.length > 0;
}

export function postgresDialect(query: Query, transaction: string, participant: string): Dialect {
    const ids = `'${transaction}', '${participant}'`;
    let schema: unknown, role: unknown, backend: unknown;
    return {
        afterPrepare: "release",
        async enter(isolation, millis) {
            const begin = isolation ? `BEGIN ISOLATION LEVEL ${isolation}` : "BEGIN";
            [schema, role, backend] = await query(
                `${begin}; SELECT assent_begin(${ids}), pg_catalog.quote_ident(current_user), pg_catalog.pg_backend_pid(); ` +
                    `COMMIT AND CHAIN; SELECT assent_enter(${ids}, ${millis})`,
            );
            return backend;
        },
        async check() {
            const [branch] = await query("SELECT pg_catalog.current_setting('assent.branch', true)");
            if (branch !== transaction + participant)
                throw new AssentError("A statement has ended or reset the branch");
        },
        async prepare(key) {
            const update = storeResult(`${String(schema)}.assent_key`, key, true);
            // The resolver needs a branch of the pool's role. Deferred triggers run first, in the application's role.
            const [name] = await query(
                `SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL ROLE ${String(role)}; ${update ? `${update}; ` : ""}` +
                    `SELECT ${String(schema)}.assent_leave(${ids})`,
            );
            await query(`PREPARE TRANSACTION '${String(name)}'`);
        },
        rollBack: () => query("ROLLBACK AND CHAIN; RESET default_transaction_read_only; COMMIT"),
    };
}

export function mysqlDialect(query: Query, transaction: string, participant: string): Dialect {
    const ids = `'${transaction}', '${participant}'`;
    const xid = `X'${hexOf(transaction)}',X'${Buffer.from(participant).toString("hex")}',1095979860`;
    const run = async (...statements: string[]) => {
        for (const statement of statements) await query(statement);
    };
    return {
        afterPrepare: "close",
        async enter(isolation, millis) {
            if (isolation) await run(`SET TRANSACTION ISOLATION LEVEL ${isolation}`);
            await run(`XA START ${xid}`, `CALL assent_enter(${ids}, ${millis})`);
        },
        async prepare(key) {
            const update = storeResult("assent_key", key, false);
            if (update) await run(update);
            await run(`CALL assent_leave(${ids})`);
            const write = await findIrreversibleWrite(query);
            if (write) throw new UsageError(write);
            await run(`XA END ${xid}`, `XA PREPARE ${xid}`);
        },
        async rollBack() {
            await run(`XA END ${xid}`, `XA ROLLBACK ${xid}`);
            const write = await describeIncompleteRollback(query);
            if (write) warn(`Transaction ${transaction}: ${write}`);
            await run("CALL assent_reset()");
        },
    };
}

/** Returns the rejection of a call to a participant that already has a branch in the transaction. */
export function secondCall(participant: string, options?: ErrorOptions): BranchRejectedError {
    const message =
        `${participant} has already received a call in this transaction, and accepts only one. ` +
        "Send a list in one call, or let it accept several: set participant.instanceUrl to a URL that reaches " +
        "only this process, and add the middleware endpoints(assent).";
    return new BranchRejectedError(409, "branch-prepared", message, options);
}

/** Translates the error of a branch that could not open. */
export function entryFailure(cause: unknown, participant: string): Error {
    if (cause instanceof BranchRejectedError) return cause;
    const { code, errno } = cause as { code?: string; errno?: number };
    const [message = "", rule] = /assent:([a-z-]+): .*/.exec(messageOf(cause)) ?? [];
    const reject = (status: number, type: string, detail: string) =>
        new BranchRejectedError(status, type, detail, { cause });
    if (rule === "branch-prepared" || errno === 1440) return secondCall(participant, { cause });
    if (rule === "transaction-over") return reject(409, rule, message);
    if (rule === "wrong-order" || errno === 1400) {
        return new UsageError(
            "The pool provided a connection with an unfinished transaction, which is now rolled back. " +
                "Find the code that releases a connection without a commit or a rollback.",
            { cause },
        );
    }
    if (rule) return new UsageError(message, { cause });
    const remedy = code === "42883" || errno === 1305 ? ". Start a resolver on this database and schema." : "";
    // The framework sends this rejection without logging its cause.
    if (!(cause instanceof AssentError)) warn(`${participant} could not open a branch: ${messageOf(cause)}`);
    return reject(503, "not-ready", `${participant} could not open a branch: ${summaryOf(cause)}${remedy}`);
}
