import { inspect, isDeepStrictEqual } from "node:util";
import { type Isolation, ISOLATION_LEVELS } from "../api/database.js";
import { AssentError, messageOf, summaryOf, TransactionAbortedError, UsageError } from "../api/errors.js";
import { MAX_TIMEOUT, oneOf } from "../api/options.js";
import type { Scope } from "../scope/scope.js";
import { bindOutside } from "../support/context.js";
import { Deadline } from "../support/deadline.js";
import { Connection, type Query } from "./connection.js";
import { type Dialect, entryFailure, mysqlDialect, postgresDialect } from "./dialects.js";
import { followsEarlierError } from "./driver-queries.js";
import { Guard } from "./guard.js";
import { BranchIsolation } from "./isolation.js";
import { insertKey } from "./key-table.js";
import { setsUpLoans } from "./loan-setup.js";
import { localMysqlDialect, localPostgresDialect } from "./local-dialects.js";
import type { Participant } from "./participant-config.js";
import { remedyOfPrepare } from "./refusals.js";
import { RELEASE_LOCKS } from "./session-locks.js";
import { FILTERS_BY_SETTINGS, RUN_DEFERRED, setsSchema, setsTenant, valuesOf } from "./settings.js";
import { Snapshot } from "./snapshot.js";
import { selectsDatabase, sqlOf, statementsOf } from "./statements.js";

const COMMIT_TIMEOUT = 30_000;
const CALL_SAVEPOINT = "SAVEPOINT assent_call";
const ROLLBACK_TIMEOUT = 2000;
/** Lets the deadline pass before the server's own limit, so that the application sees a timeout and not an SQL error. */
const SERVER_MARGIN = 100;
const OTHER_SETUP =
    "The pool has set up the branch's connection for an earlier call, and would not replace all of that for this one. " +
    "Send the same statements whenever the pool lends a connection, with default values for a request without a tenant.";

/**
 * The work of one transaction in this service's database, until it is prepared or rolled back.
 *
 * `enter` and `open` precede the callback. `flush`, `rejectUnfinished`, `list` and `prepare` follow it, and the
 * resolver completes the branch. A local transaction, such as a saga's step, omits `list` and ends with `commit`.
 *
 * A held branch has one instance for each call, which ends with `keepOpen`, and one that prepares. They share the
 * connection, but each has its own guard, so that code of an earlier call cannot work in a later one.
 */
export class LocalBranch<Db> {
    /** Repeats the client's own statements after the transaction has begun again at another isolation level. */
    onRestart: (() => Promise<void>) | undefined;
    private readonly guard: Guard;
    private readonly dialect: Dialect;
    private readonly isolation: BranchIsolation;
    private readonly snapshot: Snapshot;

    private constructor(
        private readonly participant: Participant<Db>,
        private readonly scope: Scope,
        private readonly connection: Connection<Db>,
        level: Isolation | undefined,
        private readonly earlier?: LocalBranch<Db>,
    ) {
        const { driver } = participant.database;
        this.dialect = earlier?.dialect ?? dialectOf(participant, scope, connection);
        this.isolation = new BranchIsolation(scope, level, {
            postgres: driver === "pg",
            query: (sql) => connection.query(sql),
            used: () => this.used,
            restart: (required, suspension) => this.restart(required, suspension),
        });
        this.snapshot = earlier?.snapshot ?? new Snapshot();
        this.guard = new Guard(connection.borrowed.connection, driver, scope, {
            isolation: this.isolation,
            snapshot: this.snapshot,
            query: (sql) => connection.query(sql),
        });
        if (earlier) this.isolation.inherit(earlier.isolation);
        scope.backend = earlier?.scope.backend;
        connection.borrowed.onAbandon?.((error, canceling) => this.guard.abandonedQueries.abandon(error, canceling));
    }

    /** Borrows a connection, and begins the branch on it. */
    static async enter<Db>(
        participant: Participant<Db>,
        scope: Scope,
        isolation = participant.database.isolation,
        { recordsSetup = false } = {},
    ): Promise<LocalBranch<Db>> {
        const level = isolation === undefined ? undefined : oneOf("isolation", isolation, ISOLATION_LEVELS);
        const onLost = (error: Error) =>
            scope.abort("VOTE_NO", `The database connection was lost: ${summaryOf(error)}`, error);
        const connection = await Connection.borrow(participant.database, scope.deadline, onLost, { recordsSetup });
        const branch = new LocalBranch(participant, scope, connection, level);
        try {
            await scope.inTime(connection.identifyServer());
            await scope.inTime(branch.begin(level));
            return branch;
        } catch (error) {
            await connection.release(true);
            throw entryFailure(error, participant.id);
        }
    }

    private async begin(level: Isolation | undefined): Promise<void> {
        const { scope } = this;
        scope.backend = await this.dialect.enter(level, Math.min(MAX_TIMEOUT, scope.deadline.left + SERVER_MARGIN));
        // The row comes first, because the application may make the branch read-only.
        if (scope.key && !this.participant.findKey) await this.connection.query(insertKey(scope.key));
    }

    /** Returns the same branch for another scope. */
    continueIn(scope: Scope): LocalBranch<Db> {
        return new LocalBranch(this.participant, scope, this.connection, undefined, this);
    }

    /** Replaces the reaction to the loss of the connection. */
    onLost(listener: (error: Error) => void): void {
        this.connection.onLost = listener;
    }

    /** Sets the savepoint of a later call, and checks that the branch has the isolation level that the call needs. */
    async beginLaterCall(isolation = this.participant.database.isolation): Promise<void> {
        await this.query(CALL_SAVEPOINT);
        await this.repeatSetup();
        if (!isolation) return;
        // At a higher level, MySQL would give this call the snapshot of an earlier one.
        const level = oneOf("isolation", isolation, ISOLATION_LEVELS);
        const exact = this.participant.database.driver !== "pg" && level === "read committed";
        await this.scope.inTime(this.isolation.require(level, exact));
    }

    /** Borrows a connection to learn how the application sets one up for this call, and does the same to the branch. */
    private async repeatSetup(): Promise<void> {
        const { connection, scope } = this;
        const { database } = this.participant;
        if (!setsUpLoans(database)) return;
        const spare = await Connection.borrow(database, scope.deadline, () => {}, { recordsSetup: true });
        await spare.release(false);
        const { setup } = spare;
        if (isDeepStrictEqual(setup, connection.setup) && !connection.setupVaries) return;
        if (setup.length < connection.setup.length) throw scope.misuse(OTHER_SETUP);
        Object.assign(connection, { setup, setupVaries: true });
        if (database.driver === "pg") await this.query(RUN_DEFERRED);
        for (const statement of setup) await scope.inTime(connection.repeat(statement));
    }

    /** Ends a successful call of a held branch. Throws if its work could not commit. */
    async keepOpen(): Promise<void> {
        try {
            const restoring = this.guard.settings.restore();
            if (restoring) await this.scope.inTime(restoring);
            await (this.earlier ? this.query(`RELEASE ${CALL_SAVEPOINT}`) : this.scope.inTime(this.dialect.check?.()));
        } catch (error) {
            throw this.failPrepare(error);
        }
    }

    /** Rolls a later call back to its savepoint. If that fails, it closes the connection and returns false. */
    undoLaterCall(): Promise<boolean> {
        return this.undoOrClose(async () => {
            for (const verb of ["ROLLBACK TO", "RELEASE"]) await this.connection.query(`${verb} ${CALL_SAVEPOINT}`);
            if (this.guard.locksSession) await this.connection.query(RELEASE_LOCKS);
        });
    }

    /** Runs a statement of the client itself. */
    readonly query: Query = (sql) => this.scope.inTime(this.connection.query(sql));

    /** Whether the application's queries have selected a tenant. */
    get selectedTenant(): boolean {
        return this.guard.settings.selectedTenant;
    }

    /** Describes the tenant that the pool has selected for this loan. Without one, it is empty. */
    get tenantOfLoan(): string {
        const postgres = this.participant.database.driver === "pg";
        return this.connection.setup
            .filter((args) => (postgres ? setsTenant(args) : selectsDatabase(statementsOf(sqlOf(args[0]), false))))
            .map((args) => sqlOf(args[0]) + (valuesOf(args) ? inspect(valuesOf(args)) : ""))
            .join();
    }

    /** Returns whether a selection decides which rows a query sees. A parameter does so through a policy, a view or a function. */
    async tenantSelectsRows(): Promise<boolean> {
        if (this.participant.database.driver !== "pg") return true;
        if (this.guard.settings.selectedSchema || this.connection.setup.some(setsSchema)) return true;
        const [filters] = await this.query(FILTERS_BY_SETTINGS);
        return Number(filters) > 0;
    }

    /** Whether the application has sent a query in this call. */
    get queried(): boolean {
        return this.guard.used;
    }

    /** Whether the application has sent a query. */
    get used(): boolean {
        return this.queried || this.earlier !== undefined;
    }

    /** Returns the library's transaction object, which the callback receives as `db`. */
    async open(): Promise<Db> {
        const db = await this.connection.borrowed.open(
            this.guard.view,
            (message) => this.scope.misuse(message),
            (level) => this.isolation.require(level),
        );
        return this.guard.nestedTransactions.watch(db);
    }

    requireIsolation(level: string): Promise<void> {
        return this.isolation.require(level);
    }

    /** Begins again at another level. Meanwhile, and after a failure, queries are rejected with `suspension`. */
    private async restart(level: Isolation, suspension: string): Promise<void> {
        this.guard.suspension = suspension;
        try {
            await this.dialect.rollBack();
            await this.begin(level);
            await this.onRestart?.();
        } catch (error) {
            throw this.scope.fail(entryFailure(error, this.participant.id));
        }
        this.guard.suspension = undefined;
    }

    /** Runs the library's before-commit hooks, and registers its after-commit listeners. */
    async flush(): Promise<void> {
        await this.connection.borrowed.flush?.();
        const { afterCommit } = this.connection.borrowed;
        if (afterCommit) this.scope.hooks.push(bindOutside(afterCommit));
    }

    rejectUnfinished(): void {
        this.guard.rejectUnfinished();
    }

    /** Lists the branch in the scope. This precedes the prepare, so that an abort reaches it even if the result is lost. */
    list(): void {
        this.scope.branches.addOwn(this.participant.id, { endpoint: this.participant.endpoint }, 1);
    }

    /** Prepares the branch for the resolver. For a local transaction, it only checks that all work can commit. */
    async prepare(): Promise<void> {
        try {
            await this.scope.inTime(this.connection.requireStandby(() => this.dialect.prepare(this.scope.key)));
        } catch (error) {
            await this.connection.release(true);
            throw this.failPrepare(error);
        }
        const { afterPrepare } = this.dialect;
        if (afterPrepare !== "keep") await this.connection.release(afterPrepare === "close");
    }

    /** Fails the scope, and returns the error for the application. */
    private failPrepare(error: unknown): Error {
        if (error instanceof TransactionAbortedError) return error;
        if (error instanceof UsageError) return this.scope.fail(error);
        const caught = followsEarlierError(error);
        const cause = caught ? (this.guard.lastError ?? error) : error;
        const remedy = caught
            ? ". PostgreSQL cannot continue after an error. Rethrow it, or use a savepoint."
            : remedyOfPrepare(error);
        // The message of one of the resolver's routines is our own.
        const [explanation = summaryOf(cause)] = /^assent:[a-z-]+: .*/.exec(messageOf(error)) ?? [];
        const action = this.scope.local ? "commit" : "prepare";
        const message = `${this.participant.id} could not ${action}: ${explanation}${remedy}`;
        return this.scope.abort("VOTE_NO", message, cause);
    }

    /**
     * Commits a local transaction after `prepare`. If this fails, the transaction may have committed. With `replicated`,
     * it also fails if a synchronous standby may lack the commit.
     */
    async commit({ replicated = false } = {}): Promise<void> {
        this.scope.check();
        const late = () =>
            new AssentError("The database did not confirm the commit in time, and may still complete it.");
        const commit = () => new Deadline(COMMIT_TIMEOUT).race(this.dialect.commit?.(), late);
        this.connection.committing = true;
        await (replicated ? this.connection.requireStandby(commit) : commit());
        await this.connection.release(false);
    }

    /** Rolls back unless the branch is prepared. It never throws. */
    async rollBack(): Promise<void> {
        this.scope.end();
        if (this.connection.released) return;
        // A branch that is beginning again could otherwise open its transaction after the rollback.
        if (this.guard.suspension) return this.connection.release(true);
        // After a failure, the application cannot release a lock of the session. Closing the connection does.
        if (await this.undoOrClose(() => this.dialect.rollBack()))
            await this.connection.release(this.guard.locksSession);
    }

    /** The drivers send statements in order, so a success also proves that the application's queries have ended. */
    private async undoOrClose(undo: () => Promise<unknown>): Promise<boolean> {
        try {
            await new Deadline(ROLLBACK_TIMEOUT).race(undo(), () => new AssentError("A query is still running"));
            return true;
        } catch {
            await this.connection.release(true);
            return false;
        }
    }
}

function dialectOf<Db>(participant: Participant<Db>, scope: Scope, connection: Connection<Db>): Dialect {
    const postgres = participant.database.driver === "pg";
    const query: Query = (sql) => connection.query(sql);
    if (scope.local) return postgres ? localPostgresDialect(query) : localMysqlDialect(query);
    if (participant.dialect) return participant.dialect(connection, scope.id, participant.id, postgres);
    return postgres ? postgresDialect(query, scope.id, participant.id) : mysqlDialect(query, scope.id, participant.id);
}
