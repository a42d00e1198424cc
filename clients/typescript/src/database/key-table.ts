import { AssentError, UsageError } from "../api/errors.js";
import type { KeyRow } from "../scope/key-row.js";
import { Deadline } from "../support/deadline.js";
import type { Database } from "../api/database.js";
import { Connection } from "./connection.js";

const LOOKUP_TIMEOUT = 10_000;
const NO_TABLE =
    "An idempotency key needs the table assent_key. Upgrade the resolver, which creates it. " +
    "If the resolver has logged that it cannot, run the script that it names.";

/** Returns an SQL expression for any text, which needs no escaping. */
export function literal(text: string, postgres: boolean): string {
    const hex = Buffer.from(text).toString("hex");
    return postgres ? `convert_from(decode('${hex}', 'hex'), 'UTF8')` : `X'${hex}'`;
}

/** Returns the statement that inserts the row without its result. The hashes and the ID are safe in SQL text. */
export function insertKey({ key, operation, transaction }: KeyRow): string {
    return (
        "INSERT INTO assent_key (key_hash, operation_hash, transaction_id, key_state) " +
        `VALUES ('${key}', '${operation}', '${transaction}', 'C')`
    );
}

/** Returns the statement that stores the row's result, if it has one. */
export function storeResult(table: string, row: KeyRow | undefined, postgres: boolean): string | undefined {
    if (row?.result === undefined) return undefined;
    return `UPDATE ${table} SET result_json = ${literal(row.result, postgres)} WHERE key_hash = '${row.key}'`;
}

/** Reads a key's row outside any branch. */
export async function findKey(database: Database<unknown>, key: string): Promise<KeyRow | undefined> {
    const postgres = database.driver === "pg";
    const query =
        `SELECT operation_hash, transaction_id, result_json, ${postgres ? "1" : "@@autocommit"} ` +
        `FROM (SELECT 1) AS one LEFT JOIN assent_key ON key_hash = '${key}'`;
    const [operation, transaction, result] = (await Connection.use(
        database,
        new Deadline(LOOKUP_TIMEOUT),
        async (connection) => {
            const row = await connection.query(query);
            // Without auto-commit, the query has begun a transaction, in which the branch's XA START would fail.
            if (Number(row[3]) === 0) await connection.query("ROLLBACK");
            return row;
        },
    ).catch((cause: unknown) => {
        const { code, errno } = cause as { code?: string; errno?: number };
        if (code === "42P01" || errno === 1146) throw new UsageError(NO_TABLE, { cause });
        throw new AssentError("The idempotency key could not be read, so the work did not run. Retry with that key.", {
            cause,
        });
    })) as (string | Buffer | null | undefined)[];
    if (!transaction) return undefined;
    return { key, operation: String(operation), transaction: String(transaction), result: result?.toString() };
}
