import { AsyncResource } from "node:async_hooks";
import { types } from "node:util";
import type { RequireIsolation } from "./database.js";
import { complete, type Method, replace } from "./intercept.js";
import { explainRefusal } from "./refusals.js";
import type { Savepoints } from "./savepoints.js";
import { handled, type Scope } from "./scope.js";
import { onlySelects, sqlOf, statementsOf, transactionControl } from "./statements.js";

const FORBIDDEN = ["beginTransaction", "commit", "rollback", "end", "close", "destroy", "changeUser", "reset"];
const REMEDY = "Assent ends the transaction: return to commit, throw to roll back, or use a savepoint.";
const SET_ISOLATION = /^\s*set\s+transaction\s+isolation\s+level\s+(repeatable read|serializable)[\s;]*$/i;

/**
 * The view of a driver's connection that the application and its ORM receive.
 *
 * Every library ends up calling the driver's `query` or `execute`, so the rules for queries are enforced once, here.
 */
export class Guard {
    readonly view: object;
    /** Whether the application has sent a query. */
    used = false;
    /** The last error of a query, apart from those that only follow from an earlier one. */
    lastError: unknown;
    /** The message with which queries are rejected while the connection is not in the branch's transaction. */
    suspension: string | undefined;

    constructor(
        private readonly connection: object,
        private readonly postgres: boolean,
        private readonly scope: Scope,
        private readonly savepoints: Savepoints,
        private readonly requireIsolation: RequireIsolation,
    ) {
        this.view = new Proxy(connection, { get: (_, name) => this.member(name) });
    }

    private member(name: string | symbol): unknown {
        const value: unknown = Reflect.get(this.connection, name);
        // The promise() method of mysql2 must wrap the view, so it stays unbound.
        if (typeof value !== "function" || name === "constructor" || name === "promise") return value;
        const method = (value as Method).bind(this.connection);
        const forbid =
            (remedy: string): Method =>
            (...args) =>
                complete(args, this.scope.misuse(`${String(name)}() is not allowed in a branch. ${remedy}`));
        if (name === "query" || name === "execute") return (...args: unknown[]) => this.query(method, args);
        if (name === "release" || name === Symbol.dispose) return () => {};
        if (name === "prepare") return forbid("Use execute(), which also prepares the statement.");
        return FORBIDDEN.includes(String(name)) ? forbid(REMEDY) : method;
    }

    /** PostgreSQL lets the first statement of a transaction set its level, but the branch has already run its own. */
    private query(send: Method, args: unknown[]): unknown {
        const first = this.postgres && !this.used && this.scope.state === "running";
        const level = first ? SET_ISOLATION.exec(sqlOf(args[0]))?.[1] : undefined;
        if (!level) return this.submit(send, args);
        const result = this.requireIsolation(level).then(
            () => this.submit(send, args),
            (error: Error) => complete(args, error),
        );
        return typeof args.at(-1) === "function" ? undefined : handled(result);
    }

    private submit(send: Method, args: unknown[]): unknown {
        const query = args[0] as string | { submit?: unknown } | undefined;
        const sql = sqlOf(query);
        const statements = statementsOf(sql, this.postgres);
        const control = transactionControl(statements, this.postgres);
        if (this.scope.state === "opening" && (control || /^set transaction isolation/i.test(sql))) {
            // The library is beginning its transaction, which the branch has already done.
            return complete(args, null, { rows: [], rowCount: 0, affectedRows: 0 });
        }
        let done: () => void;
        try {
            if (control) throw this.scope.misuse(`"${control}" is not allowed in a branch. ${REMEDY}`);
            if (this.suspension) throw this.scope.misuse(this.suspension);
            done = this.scope.track("A query", onlySelects(statements));
        } catch (error) {
            if (typeof query === "object" && query.submit) throw error;
            return complete(args, error as Error);
        }
        this.used = true;
        if (typeof query === "object" && query.submit) this.watchCursor(query);
        const ended = this.savepoints.record(statements);
        return observe(send, args, (error) => {
            explainRefusal(error);
            if (isDriverTimeout(error)) this.savepoints.abandon(error);
            ended(error);
            if (error && (error as { code?: string }).code !== "25P02") this.lastError = error;
            done();
        });
    }

    /** A cursor or stream of pg blocks later queries until the driver tells it of its end or of an error. */
    private watchCursor(cursor: object): void {
        const { cursors } = this.scope;
        cursors.add(cursor);
        for (const name of ["handleReadyForQuery", "handleError"]) {
            replace(cursor, name, (original) => (...args) => {
                cursors.delete(cursor);
                return original.apply(cursor, args);
            });
        }
    }
}

/** Recognizes the query timeouts of pg and mysql2, which stop waiting but do not cancel the statement. */
function isDriverTimeout(error: unknown): boolean {
    const { code, message } = (error ?? {}) as { code?: string; message?: string };
    return code === "PROTOCOL_SEQUENCE_TIMEOUT" || (code === undefined && message === "Query read timeout");
}

/** Calls `settled` when a query ends. A stream counts as ended at once, because the driver queues the prepare behind it. */
function observe(send: Method, args: unknown[], settled: (error?: unknown) => void): unknown {
    const callback = args.at(-1);
    try {
        if (typeof callback === "function") {
            // Drivers invoke callbacks in the context of their socket, where use of the pool would go unnoticed.
            const resume = AsyncResource.bind(callback as Method);
            return send(...args.slice(0, -1), (error: unknown, ...results: unknown[]) => {
                settled(error);
                resume(error, ...results);
            });
        }
        const result = send(...args);
        if (types.isPromise(result)) result.then(() => settled(), settled);
        else settled();
        return result;
    } catch (error) {
        settled(error);
        throw error;
    }
}
