import { AsyncLocalStorage } from "node:async_hooks";
import { setImmediate as nextTurn } from "node:timers/promises";
import { summaryOf, TransactionAbortedError, UsageError, warn } from "../api/errors.js";
import type { KeyRow } from "./key-row.js";
import { Deadline } from "../support/deadline.js";
import { State } from "../support/state.js";
import { labelled } from "./abort-cause.js";
import { Branches } from "./branches.js";
import { STALL_SECONDS, StallDetector } from "./stall-detector.js";

/** The context that a call passes to the next service. */
export interface Propagation {
    protocol: string | undefined;
    waiting: string[];
    branches: string;
}

/** A function that runs after a commit. */
export type Hook = () => unknown;

export const LOCAL = "(local)";

/** A call to another service. */
export interface Call {
    description: string;
    /** Whether the response reported a branch. */
    joined: boolean;
    /** Whether the application has rolled back to a savepoint that precedes the call. */
    undone: boolean;
}

/** A query, a call or a nested transaction that has not ended. */
interface Operation {
    description: string;
    reads: boolean;
    /** Wakes the scope if it waits for this operation. */
    onEnd?: () => void;
}

type ScopeState =
    /** The branch and the library's transaction are beginning. */
    | "opening"
    /** The callback can start queries and calls. */
    | "running"
    /** The callback has returned, and the scope waits for the reads that it left running. Only reads can start. */
    | "draining"
    /** Nothing can start. Code that the callback left running still belongs to the scope, and receives errors. */
    | "ended"
    /** The scope has ended with all of its work done. Code that the callback left running is independent. */
    | "complete";

const TRANSITIONS: Record<ScopeState, ScopeState[]> = {
    opening: ["running", "ended"],
    running: ["draining", "ended"],
    draining: ["ended"],
    ended: ["complete"],
    complete: [],
};

/**
 * One run of an application's callback in a transaction.
 *
 * A successful run calls `execute`, `drain` and `finish`, and a failed one calls `end`. In every state, the scope
 * remembers the first failure that forbids a commit, so catching the error does not hide it. `fail`, `misuse`,
 * `reject` and `abort` return their error, and leave it to the caller to throw it.
 *
 * Other versions of this package in the same process reach a scope through the context. They use `active`, `complete`,
 * `calls`, `hooks`, `usedPool` and `reject`, so those members must not change.
 */
export class Scope {
    readonly branches = new Branches();
    readonly calls: Call[] = [];
    readonly hooks: Hook[] = [];
    /** The application's context around the callback, in which hooks run. One inside it may hold the finished `db`. */
    surroundings: ReturnType<typeof AsyncLocalStorage.snapshot> | undefined;
    failure: Error | undefined;
    /** Whether another service or a coordinator may know of this work, so that a local rollback cannot undo it. */
    shared = false;
    /** Called for a query or a call that starts after the end. */
    onLateWork: ((message: string) => void) | undefined;
    /** Whether the application has committed a transaction of its own, which was only a savepoint. */
    committedInside = false;
    /** Whether the application has sent a statement that may write. */
    wrote = false;
    /** Whether it has committed a write, which other connections would see by now without this transaction. */
    committedWrites = false;
    /** Whether the application's statements commit at once when its caller has no transaction. */
    autocommits = false;
    /** The server process of the service's own branch on PostgreSQL. */
    backend: unknown;
    /** The row of the initiator's idempotency key, which its branch stores. */
    key: KeyRow | undefined;
    /** Present after `limitStalls`. */
    stalls: StallDetector | undefined;

    // These four only explain a timeout.
    /** The open cursors and streams of pg. */
    readonly cursors = new Set<object>();
    /** The calls of `outside` that have not ended. */
    readonly independent = new Set<object>();
    /** Whether the callback has asked the pool for another connection. */
    usedPool = false;
    /** The number of nested transactions that wait for an earlier one. */
    private queued = 0;

    private readonly state = new State<ScopeState>(TRANSITIONS, "opening");
    /** Whether the callback is executing. Nothing can stop it, so it can outlast the end of the scope. */
    private executing = false;
    private interruption: Error | undefined;
    private readonly pending = new Set<Operation>();

    constructor(
        readonly id: string,
        readonly deadline: Deadline,
        readonly propagation: Propagation,
    ) {}

    /** Creates the scope of a local transaction, of which no coordinator knows. */
    static local(timeout: number): Scope {
        return new Scope(LOCAL, new Deadline(timeout), { protocol: undefined, waiting: [], branches: "" });
    }

    get local(): boolean {
        return this.id === LOCAL;
    }

    get opening(): boolean {
        return this.state.is("opening");
    }

    /** Whether the callback has started, and the scope has not ended. */
    get inProgress(): boolean {
        return this.state.is("running", "draining");
    }

    get ended(): boolean {
        return this.state.is("ended", "complete");
    }

    get complete(): boolean {
        return this.state.is("complete");
    }

    /** Whether the pool must not write. A callback that is still running after an abort must commit nothing either. */
    get active(): boolean {
        return this.inProgress || this.executing;
    }

    /** Forbids the commit, and returns the error. */
    fail(error: Error): Error {
        this.failure ??= error;
        return error;
    }

    /** Fails with a `UsageError`. */
    misuse(message: string): Error {
        return this.fail(new UsageError(message));
    }

    /** Like `misuse`, for work that was not executed. After the end, it also warns, as nobody may see the error. */
    reject(message: string): Error {
        if (this.ended) {
            if (!this.failure) warn(message);
            this.onLateWork?.(message);
        }
        return this.misuse(message);
    }

    /** Fails with a `TransactionAbortedError`. It sends no request. */
    abort(code: string, message: string, cause?: unknown): Error {
        return this.fail(new TransactionAbortedError(this.id, { code, message }, cause === undefined ? {} : { cause }));
    }

    /** Throws the first failure, if there is one. */
    check(): void {
        if (this.failure) throw this.failure;
    }

    /** Runs the application's callback. */
    async execute<T>(callback: () => Promise<T>): Promise<T> {
        // An early response can end a scope while it is opening.
        this.check();
        this.state.moveTo("running");
        this.surroundings = AsyncLocalStorage.snapshot();
        this.executing = true;
        try {
            return await callback();
        } finally {
            this.executing = false;
        }
    }

    /** Registers a query or a call, and returns the function that marks its end. */
    track(description: string, reads = false): () => void {
        if (this.ended) {
            const message = `${description} was not executed, because the callback of transaction ${this.id} has ended. Await it inside the callback, or start independent work in assent.outside().`;
            throw this.reject(this.failure ? `${message} The first failure was: ${summaryOf(this.failure)}` : message);
        }
        if (this.state.is("draining") && !reads) throw this.rejectUnawaited(description);
        const operation: Operation = { description, reads };
        this.pending.add(operation);
        return () => {
            this.pending.delete(operation);
            operation.onEnd?.();
        };
    }

    /**
     * Waits for the reads that the callback has left running, and for those that follow them at once.
     *
     * A write is not awaited. It can be the first of several, and nothing shows when the code that sent it has ended.
     */
    async drain(): Promise<void> {
        for (;;) {
            // A query that was not awaited needs this turn to travel through its ORM to the guard.
            await nextTurn();
            const [next] = this.pending;
            if (!next || this.failure || [...this.pending].some(({ reads }) => !reads)) return;
            if (this.state.is("running")) this.state.moveTo("draining");
            await this.inTime(new Promise<void>((resolve) => (next.onEnd = resolve)));
        }
    }

    private rejectUnawaited(description: string): Error {
        return this.misuse(
            `${description} was still running when the callback returned, so its work may be incomplete. Await it. ` +
                "If an event listener started it, await the listener, or emit the event in assent.outside().",
        );
    }

    /** Ends the scope after the callback has returned, and throws unless its work is complete. */
    finish(): void {
        this.end();
        const [operation] = this.pending;
        if (operation) this.rejectUnawaited(operation.description);
        const call = this.calls.find(({ joined, undone }) => joined && undone);
        if (call) {
            this.misuse(
                `${call.description} was sent inside a savepoint or nested transaction that rolled back, which cannot ` +
                    "undo the work of another service. Make the call before or after it.",
            );
        }
        this.check();
        this.state.moveTo("complete");
    }

    /** Rejects all further queries and calls. */
    end(): void {
        if (!this.ended) this.state.moveTo("ended");
    }

    /** Records that a transaction of the application waits for its turn, and returns the function that ends the wait. */
    enqueue(): () => void {
        this.queued++;
        const end = this.stalls?.recordWait();
        return () => {
            this.queued--;
            end?.();
        };
    }

    /** Makes the scope fail long before its deadline if its callback waits without progress. */
    limitStalls(remedy: string): void {
        this.stalls = new StallDetector(() => {
            if (!this.inProgress) return;
            const message = `The work made no progress for ${STALL_SECONDS} seconds.${this.likelyObstacle()}`;
            this.interrupt(this.timeOut(`${message} ${remedy}`));
        });
    }

    /** Fails the scope, and ends its waits with this error. */
    interrupt(error: Error): void {
        this.interruption ??= this.fail(error);
        this.deadline.expire();
    }

    /** Waits for `work`, and fails the scope if the deadline passes first. */
    inTime<T>(work: T | PromiseLike<T>): Promise<T> {
        return this.deadline.race(
            work,
            () =>
                this.interruption ??
                this.failure ??
                this.timeOut(`The work did not finish before the deadline.${this.likelyObstacle()}`),
        );
    }

    private timeOut(message: string): Error {
        return labelled(this.abort("TIMEOUT", message), "TIMEOUT");
    }

    private likelyObstacle(): string {
        if (this.cursors.size > 0)
            return " A cursor or stream was open, which blocks other queries and the commit. Close it first.";
        if (this.queued > 0)
            return (
                " A nested transaction was waiting for an earlier one. They run in turn, so none may wait for a later one. " +
                "Pass the client of the outer transaction to the inner code."
            );
        if (this.independent.size > 0)
            return (
                " Work in assent.outside() was still running. It may wait for a lock of this transaction, or for a " +
                "connection of a full pool. Run it after the transaction, or give it a pool of its own."
            );
        return this.usedPool ? " The callback also used the pool, which may have had no free connection. Use db." : "";
    }
}
