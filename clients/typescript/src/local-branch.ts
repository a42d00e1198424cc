import { Connection } from "./connection.js";
import { type Database, type Isolation, ISOLATION_LEVELS } from "./database.js";
import { Deadline } from "./deadline.js";
import { type Dialect, entryFailure, mysqlDialect, postgresDialect } from "./dialects.js";
import { messageOf, TransactionAbortedError, UsageError } from "./errors.js";
import { Guard } from "./guard.js";
import { MAX_TIMEOUT, oneOf } from "./options.js";
import { explainPrepareRefusal } from "./refusals.js";
import { Savepoints } from "./savepoints.js";
import type { Scope } from "./scope.js";

export interface Participant<Db> {
    id: string;
    endpoint: string;
    database: Database<Db>;
    /** Replaces the statements of a branch in a unit test. */
    dialect?: (connection: Connection<unknown>, transaction: string, participant: string, postgres: boolean) => Dialect;
}

const ROLLBACK_TIMEOUT = 2000;
/** Lets the deadline pass before the server's own limit, so that the application sees a timeout and not an SQL error. */
const SERVER_MARGIN = 100;

/** The work of one transaction in this service's database, until it is prepared or rolled back. */
export class LocalBranch<Db> {
    private readonly guard: Guard;
    private readonly savepoints: Savepoints;
    private readonly dialect: Dialect;

    private constructor(
        private readonly participant: Participant<Db>,
        private readonly scope: Scope,
        private readonly connection: Connection<Db>,
        private isolation: Isolation | undefined,
    ) {
        const postgres = participant.database.driver === "pg";
        this.savepoints = new Savepoints(scope, (level) => this.requireIsolation(level));
        connection.lease.onAbandon?.((error, canceling) => this.savepoints.abandon(error, canceling));
        this.guard = new Guard(connection.lease.connection, postgres, scope, this.savepoints);
        this.dialect =
            participant.dialect?.(connection, scope.id, participant.id, postgres) ??
            (postgres ? postgresDialect : mysqlDialect)((sql) => connection.query(sql), scope.id, participant.id);
    }

    static async enter<Db>(
        participant: Participant<Db>,
        scope: Scope,
        isolation = participant.database.isolation,
    ): Promise<LocalBranch<Db>> {
        const level = isolation === undefined ? undefined : oneOf("isolation", isolation, ISOLATION_LEVELS);
        const connection = await Connection.borrow(participant.database, scope.deadline, (error) =>
            scope.abort("VOTE_NO", `The database connection was lost: ${messageOf(error)}`, error),
        );
        const branch = new LocalBranch(participant, scope, connection, level);
        try {
            await scope.inTime(branch.dialect.enter(level, Math.min(MAX_TIMEOUT, scope.deadline.left + SERVER_MARGIN)));
            return branch;
        } catch (error) {
            await connection.release(true);
            throw entryFailure(error, participant.id);
        }
    }

    get used(): boolean {
        return this.guard.used;
    }

    get afterCommit(): (() => Promise<void>) | undefined {
        return this.connection.lease.afterCommit;
    }

    async open(): Promise<Db> {
        const db = await this.connection.lease.open(
            this.guard.view,
            (message) => this.scope.misuse(message),
            (level) => this.requireIsolation(level),
        );
        return this.savepoints.watch(db);
    }

    /** A nested transaction is only a savepoint, for which every library ignores the isolation level. */
    private async requireIsolation(level: string): Promise<void> {
        const required = oneOf("isolationLevel", level, ISOLATION_LEVELS);
        const actual = (this.isolation ??= await this.defaultIsolation());
        if (ISOLATION_LEVELS.indexOf(required) <= ISOLATION_LEVELS.indexOf(actual)) return;
        throw this.scope.misuse(
            `A nested transaction requires the isolation level ${required}, but its branch has ${actual}. ` +
                `Pass { isolation: "${required}" } to the branch or to assent.transaction.`,
        );
    }

    private async defaultIsolation(): Promise<Isolation> {
        const sql =
            this.participant.database.driver === "pg"
                ? "SHOW transaction_isolation"
                : "SHOW VARIABLES WHERE Variable_name IN ('transaction_isolation', 'tx_isolation')";
        const end = this.scope.track("A nested transaction");
        const row = await this.connection.query(sql).finally(end);
        return oneOf("The server's isolation level", String(row.at(-1)), ISOLATION_LEVELS);
    }

    async flush(): Promise<void> {
        await this.connection.lease.flush?.();
    }

    rejectAbandoned(): void {
        this.savepoints.rejectAbandoned();
    }

    /** Lists the branch in the scope. This precedes the prepare, so that an abort reaches it even if the result is lost. */
    list(): void {
        this.scope.branches.addOwn(this.participant.id, this.participant.endpoint);
    }

    async prepare(): Promise<void> {
        const { id } = this.participant;
        try {
            await this.scope.inTime(this.dialect.prepare());
        } catch (error) {
            await this.connection.release(true);
            if (error instanceof TransactionAbortedError) throw error;
            if (error instanceof UsageError) throw this.scope.fail(error);
            explainPrepareRefusal(error);
            const caught = (error as { code?: string }).code === "25P02";
            const cause = caught ? (this.guard.lastError ?? error) : error;
            const remedy = caught ? ". PostgreSQL cannot continue after an error. Rethrow it, or use a savepoint." : "";
            throw this.scope.abort("VOTE_NO", `${id} could not prepare: ${messageOf(cause)}${remedy}`, cause);
        }
        const { afterPrepare } = this.dialect;
        if (afterPrepare !== "keep") await this.connection.release(afterPrepare === "close");
    }

    /** Rolls back unless the branch is prepared. It never throws. */
    async rollBack(): Promise<void> {
        this.scope.state = "ended";
        if (this.connection.released) return;
        try {
            await new Deadline(ROLLBACK_TIMEOUT).race(
                this.dialect.rollBack(),
                () => new Error("A query is still running"),
            );
            await this.connection.release(false);
        } catch {
            await this.connection.release(true);
        }
    }
}
