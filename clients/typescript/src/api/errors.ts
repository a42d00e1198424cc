/** The base class of the errors that this package throws. */
export class AssentError extends Error {
    override name = this.constructor.name;
}

/** The configuration is invalid, or the code broke a rule of transactions. A retry fails in the same way. */
export class UsageError extends AssentError {}

/** No coordinator responded in time. */
export class CoordinatorUnavailableError extends AssentError {}

/** A coordinator rejected a request. `code` is the problem type, such as `idempotency-conflict`. */
export class CoordinatorRefusedError extends AssentError {
    constructor(
        readonly code: string,
        message: string,
    ) {
        super(message);
    }
}

/** The service cannot do work for the transaction or saga. `status` and `code` describe the response to send. */
export class BranchRejectedError extends AssentError {
    /** Further members of the response's problem document. */
    readonly members?: object | undefined;

    constructor(
        readonly status: number,
        readonly code: string,
        message: string,
        options?: ErrorOptions & { members?: object },
    ) {
        super(message, options);
        this.members = options?.members;
        // The default error handlers of the frameworks follow the convention of the package http-errors.
        Object.assign(this, { statusCode: status, expose: status < 500 });
    }
}

/** The cause of an abort, as the REST API reports it. */
export interface AbortReason {
    code: string;
    branch?: string | null;
    message?: string | null;
}

/** The transaction aborted, and nothing was committed. */
export class TransactionAbortedError extends AssentError {
    constructor(
        readonly transactionId: string,
        readonly reason: AbortReason,
        options?: ErrorOptions,
    ) {
        super(
            `Transaction ${transactionId} aborted: ${[reason.code, reason.branch, reason.message].filter(Boolean).join(": ")}`,
            options,
        );
    }
}

/** Commit was requested, but no coordinator reported the outcome. The transaction may have committed. */
export class OutcomeUnknownError extends AssentError {
    constructor(
        readonly transactionId: string,
        options?: ErrorOptions,
    ) {
        super(
            `Transaction ${transactionId} may have committed. Retry with the same idempotency key, ` +
                `or read the outcome from GET /v1/transactions/${transactionId} at a coordinator.`,
            options,
        );
    }
}

/** An earlier transaction with the same idempotency key has committed. The callback did not run. */
export class TransactionAlreadyCommittedError extends AssentError {
    constructor(readonly transactionId: string) {
        super(`Transaction ${transactionId} has already committed with this idempotency key. Treat this as success.`);
    }
}

/** An earlier transaction with the same idempotency key is undecided. The callback did not run. */
export class TransactionInProgressError extends AssentError {
    constructor(
        readonly transactionId: string,
        options?: ErrorOptions,
    ) {
        super(
            `Transaction ${transactionId} has this idempotency key and is undecided. Retry with the same key.`,
            options,
        );
    }
}

/** Some branches may have a different outcome than the transaction. */
export class HeuristicOutcomeError extends AssentError {
    constructor(
        readonly transactionId: string,
        detail: string,
        options?: ErrorOptions,
    ) {
        super(
            `Transaction ${transactionId} may be partly committed. Do not retry; alert an operator. ${detail}`,
            options,
        );
    }
}

/** The saga cannot close, and its steps are compensated. The compensations may still be running. */
export class SagaCancelledError extends AssentError {
    constructor(
        readonly sagaId: string,
        reason: string,
        options?: ErrorOptions,
    ) {
        super(`Saga ${sagaId} is cancelled: ${reason}`, options);
    }
}

/** No coordinator confirmed the end of the saga. It has closed, or is cancelled at its timeout. */
export class SagaOutcomeUnknownError extends AssentError {
    constructor(
        readonly sagaId: string,
        options?: ErrorOptions,
    ) {
        super(
            `Saga ${sagaId} may have closed. Before you retry, read its status from GET /v1/sagas/${sagaId} at a coordinator.`,
            options,
        );
    }
}

/** A compensation throws this if no retry can succeed. Its step then waits for an operator. */
export class PermanentCompensationError extends AssentError {}

// A bundler can include this package twice, and can shorten the names of its classes. Each class therefore receives its
// name as text, and a mark by which `instanceof` also recognizes the errors of another copy.
for (const [name, type] of Object.entries({
    AssentError,
    UsageError,
    CoordinatorUnavailableError,
    CoordinatorRefusedError,
    BranchRejectedError,
    TransactionAbortedError,
    OutcomeUnknownError,
    TransactionAlreadyCommittedError,
    TransactionInProgressError,
    HeuristicOutcomeError,
    SagaCancelledError,
    SagaOutcomeUnknownError,
    PermanentCompensationError,
})) {
    const mark = Symbol.for(`@assent/client.${name}`);
    Object.defineProperty(type, "name", { value: name });
    Object.defineProperty(type.prototype, mark, { value: true });
    Object.defineProperty(type, Symbol.hasInstance, {
        // A subclass of the application inherits this method, but has no mark of its own.
        value(this: unknown, error: unknown): boolean {
            return this === type ? mark in Object(error) : Function.prototype[Symbol.hasInstance].call(this, error);
        },
    });
}

export function messageOf(error: unknown): string {
    try {
        if (!(error instanceof Error)) return String(error);
        const cause = error.cause instanceof Error ? error.cause.message : "";
        return error.message.includes(cause) ? String(error.message || error.name) : `${error.message} (${cause})`;
    } catch {
        // An application can throw anything, such as an object without a prototype, and the abort must still be sent.
        return "An error without a message";
    }
}

/** Reports a problem that no caller may be left to receive. */
export function warn(message: string): void {
    process.emitWarning(message, "AssentWarning");
}
