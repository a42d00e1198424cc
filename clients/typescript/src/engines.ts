import type { Query } from "./dialects.js";
import { statementsOf } from "./statements.js";

const INCOMPLETE_ROLLBACK = 1196;
const NO_SAVEPOINTS = 1178;

const SYSTEM_SCHEMAS = "('mysql', 'performance_schema', 'sys')";
const FROM_TABLES =
    "FROM information_schema.tables t JOIN information_schema.engines e ON e.engine = t.engine " +
    "WHERE e.transactions = 'NO' AND t.table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') " +
    `AND t.table_schema NOT IN ${SYSTEM_SCHEMAS}`;
const TABLES = `SELECT GROUP_CONCAT(CONCAT(t.table_schema, '.', t.table_name)) ${FROM_TABLES}`;
/** The tables and views through which a write can reach a table without transactions. */
const TARGETS =
    `SELECT t.table_name AS name ${FROM_TABLES} ` +
    `UNION SELECT table_name FROM information_schema.views WHERE table_schema NOT IN ${SYSTEM_SCHEMAS} ` +
    "UNION SELECT event_object_table FROM information_schema.triggers";
const ROUTINES = `SELECT routine_name AS name FROM information_schema.routines WHERE routine_schema NOT IN ${SYSTEM_SCHEMAS}`;

/** Describes a write of the open branch that MySQL or MariaDB could not undo, if there is one. */
export async function findIrreversibleWrite(query: Query, sent: ReadonlySet<string>): Promise<string | undefined> {
    // An empty rollback changes nothing, but its warning covers the whole transaction.
    try {
        await query("SAVEPOINT assent_probe");
    } catch (error) {
        // Aria refuses savepoints even after a read, so this proves no write.
        if ((error as { errno?: number }).errno === NO_SAVEPOINTS) return findPossibleWrite(query, sent);
        throw error;
    }
    await query("ROLLBACK TO SAVEPOINT assent_probe");
    return describeIncompleteRollback(query);
}

/** Judges a branch by its SQL, because MariaDB cannot be probed once the branch has used an Aria table. */
async function findPossibleWrite(query: Query, sent: ReadonlySet<string>): Promise<string | undefined> {
    const [tables] = await query(TABLES);
    if (!tables) return undefined;
    const targets = await patternOf(query, TARGETS);
    const routines = await patternOf(query, ROUTINES);
    for (const sql of sent) {
        const reads = statementsOf(sql, false).every(([verb = "select"]) => /^(?:select|show)$/i.test(verb));
        // EXECUTE and the ?? placeholder of mysql2 can stand for any table.
        const match = routines?.exec(sql) ?? (reads ? null : (targets?.exec(sql) ?? /\bexecute\b|\?\?/i.exec(sql)));
        if (!match) continue;
        return (
            `A statement with "${match[0]}" may have written to a table that cannot roll back, and such a write remains ` +
            "although the transaction aborts. MariaDB cannot rule it out, because the branch used an Aria table. " +
            `The tables without transactions are ${tables as string}. ` +
            "Convert them with ALTER TABLE ... ENGINE = InnoDB, or use them only in assent.outside()."
        );
    }
    return undefined;
}

/** Returns a pattern that matches each name in a query's result as a whole word. */
async function patternOf(query: Query, select: string): Promise<RegExp | undefined> {
    const [names] = await query(
        `SET STATEMENT group_concat_max_len = 16777216 FOR SELECT GROUP_CONCAT(name SEPARATOR '|') FROM (${select}) n`,
    );
    if (!names) return undefined;
    return new RegExp(`(?<![\\w$])(?:${(names as string).replace(/[^\w|]/g, "\\$&")})(?![\\w$])`, "i");
}

/** Describes the write that the preceding rollback could not undo, if there is one. */
export async function describeIncompleteRollback(query: Query): Promise<string | undefined> {
    const [, code] = await query("SHOW WARNINGS");
    if (Number(code) !== INCOMPLETE_ROLLBACK) return undefined;
    const [tables] = await query(TABLES);
    // Without such a table, the write went to a temporary one.
    if (!tables) return undefined;
    return (
        "A write went to a table that cannot roll back, and it remains although the transaction aborts. " +
        `The tables without transactions are ${tables as string}. ` +
        "Convert them with ALTER TABLE ... ENGINE = InnoDB, or write to them in assent.outside()."
    );
}
