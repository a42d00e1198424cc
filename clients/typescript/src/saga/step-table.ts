import { randomBytes, randomUUID } from "node:crypto";
import type { Database } from "../api/database.js";
import { summaryOf, UsageError } from "../api/errors.js";
import { Connection, type Query } from "../database/connection.js";
import { literal } from "../database/key-table.js";
import type { Deadline } from "../support/deadline.js";
import type { RecordFacts } from "./record-guard.js";
import { toAscii } from "../support/stored-values.js";

export interface StepRow {
    id: string;
    saga: string;
    name: string;
    /** The ID of the request that ran a step without a key. */
    call?: string | undefined;
    facts?: RecordFacts;
    argument: string;
}

export type StoredRow = StepRow & { result: string };

/** Starts the result of a row whose step or compensation is running. Only an implicit commit makes it visible. */
export const UNFINISHED = "?";
/** Describes a step whose committed row is unfinished. */
export const PARTIAL =
    "committed a part of its work, through a statement such as TRUNCATE or DDL. Repair its data manually.";

/**
 * Returns the statements that find the table's quoted schema and comment, and that create the table. They ignore a
 * schema that the application has left selected, because a callback that used a second table would acknowledge without
 * compensating.
 */
function setupOf(postgres: boolean, connection: { config?: { database?: string } }): { find: string; create: string } {
    if (postgres) {
        const path = "SET LOCAL search_path TO DEFAULT;";
        return {
            find: `${path} SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass('assent_saga_step')`,
            create: `${path} ${definition("", "TEXT")}`,
        };
    }
    const name = connection.config?.database;
    const schema = name ? `_utf8mb4 X'${Buffer.from(name).toString("hex")}'` : "DATABASE()";
    const prefix = name ? "`" + name.replaceAll("`", "``") + "`." : "";
    return {
        find:
            "SELECT CONCAT('`', REPLACE(table_schema, '`', '``'), '`'), table_comment " +
            "FROM information_schema.tables " +
            `WHERE table_schema = ${schema} AND table_name = 'assent_saga_step'`,
        create:
            `${definition(prefix, "MEDIUMTEXT")} ENGINE = InnoDB CHARACTER SET ascii COLLATE ascii_bin ` +
            `COMMENT = 'assent:${randomBytes(8).toString("hex")}'`,
    };
}

function definition(prefix: string, text: string): string {
    return (
        `CREATE TABLE IF NOT EXISTS ${prefix}assent_saga_step (step_id VARCHAR(64) NOT NULL, ` +
        `saga_id VARCHAR(200) NOT NULL, step_name VARCHAR(64) NOT NULL, argument_json ${text} NOT NULL, ` +
        `result_json ${text} NOT NULL, created_at BIGINT NOT NULL, CONSTRAINT assent_saga_step_pk PRIMARY KEY (step_id))`
    );
}

/** Puts a line with "!" and a JSON object before the argument. A compensation of release 0.0.6 skips that line. */
function encodeArgument({ call, facts, argument }: StepRow): string {
    return `!${toAscii(JSON.stringify({ call, ...facts }))}\n${argument}`;
}

/** In a row of release 0.0.6, the first line is absent or has only the request's ID. */
function decodeArgument(column: string): Pick<StepRow, "call" | "facts" | "argument"> {
    const [line = "", content] = /^!(.*)\n/.exec(column) ?? [];
    const argument = column.slice(line.length);
    if (!content?.startsWith("{")) return { call: content, argument };
    const { call, ...facts } = JSON.parse(content) as RecordFacts & { call?: string };
    return { call, facts, argument };
}

/** The result of a claim. */
export interface Claim {
    /** The committed row, if there is one. */
    stored: StoredRow | undefined;
    /** Tells the table from an earlier one that a migration has dropped. */
    identity: string;
}

/**
 * The table `assent_saga_step`, which has a row for each step that may still be compensated.
 *
 * Its identity is the OID on PostgreSQL. The IDs of MySQL and MariaDB differ on a replica, so they use a comment.
 */
export class StepTable {
    private constructor(
        private readonly name: string,
        private readonly postgres: boolean,
        private readonly comment: string,
    ) {}

    /** Finds the table's schema, so that a step can select another one. */
    static open(database: Database<unknown>, deadline: Deadline, create: boolean): Promise<StepTable> {
        const postgres = database.driver === "pg";
        return Connection.use(database, deadline, async (connection) => {
            const setup = setupOf(postgres, connection.borrowed.connection);
            const find = async () => (await connection.query(setup.find)).map(String);
            let remedy = "Check that this service uses the database in which the step ran.";
            let [schema, comment = ""] = await find();
            if (!schema && create) {
                // This can also fail because another instance is creating the table.
                await connection.query(setup.create).catch((error: unknown) => {
                    remedy = `Creating it failed (${summaryOf(error)}). Add this to your migrations: ${setup.create.replace(/ COMMENT.*/, "")}`;
                });
                [schema, comment = ""] = await find();
            }
            if (!schema) throw new UsageError(`The table assent_saga_step is missing. ${remedy}`);
            return new StepTable(`${schema}.assent_saga_step`, postgres, comment);
        });
    }

    /**
     * Locks and returns the committed row of a step, or inserts it. It waits for a running step.
     *
     * It changes even an existing row. The commit that follows therefore waits for a synchronous standby, which may
     * lack what this transaction has read (rule P14).
     */
    async claim(query: Query, row: StepRow): Promise<Claim> {
        const marker = UNFINISHED + randomUUID();
        const values = [row.id, row.saga, row.name, encodeArgument(row), marker].map((value) => this.literal(value));
        const columns = "saga_id, step_name, argument_json, result_json";
        await query(
            `INSERT INTO ${this.name} (step_id, ${columns}, created_at) VALUES (${values.join(", ")}, ${Date.now()}) ` +
                (this.postgres ? "ON CONFLICT (step_id) DO UPDATE SET" : "ON DUPLICATE KEY UPDATE") +
                " created_at = assent_saga_step.created_at + 1",
        );
        const oid = this.postgres ? ", tableoid" : "";
        const found = await query(`SELECT ${columns}${oid} FROM ${this.name} ${this.where(row)} FOR UPDATE`);
        const commented = /^assent:([0-9a-f]{16})$/.exec(this.comment)?.[1] ?? "0";
        const [saga = "", name = "", stored = "", result = UNFINISHED, identity = commented] = found.map(String);
        if (result === marker) return { stored: undefined, identity };
        return { stored: { id: row.id, saga, name, ...decodeArgument(stored), result }, identity };
    }

    /** Stores the result, and the facts if running the step has added to them. */
    async setResult(query: Query, row: StepRow, result: string): Promise<void> {
        const { extended, tenant, lost = [] } = row.facts ?? {};
        const facts =
            extended || tenant || lost.length > 0 ? `, argument_json = ${this.literal(encodeArgument(row))}` : "";
        await query(`UPDATE ${this.name} SET result_json = ${this.literal(result)}${facts} ${this.where(row)}`);
    }

    async delete(query: Query, row: StepRow): Promise<void> {
        await query(`DELETE FROM ${this.name} ${this.where(row)}`);
    }

    /** An ID consists of hexadecimal digits. */
    private where({ id }: StepRow): string {
        return `WHERE step_id = '${id}'`;
    }

    /** Unlike a placeholder of mysql2, this depends on no setting of the pool or the server. */
    private literal(text: string): string {
        return literal(text, this.postgres);
    }
}
