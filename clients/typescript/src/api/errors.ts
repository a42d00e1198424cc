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

/** A compensation throws this if no retry can succeed. Its step then waits for an operator, who sees the message. */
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

/** Returns the text of an error and of its cause. It can contain customers' data, so it is only for this service's log. */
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

/**
 * Describes an error to other services and to the coordinators, and within the message of an `AssentError`. The text of
 * any other error can contain customers' data, so only its type and its code leave the service.
 */
export function summaryOf(error: unknown): string {
    if (error instanceof AssentError) return error.message;
    if (!(error instanceof Error)) return "a value that is no Error";
    // The class of a DOMException does not show whether it is a timeout or an abort.
    const type = error instanceof DOMException ? error.name : error.constructor.name;
    const code = codeOf(error) ?? codeOf(error.cause);
    return code ? `${type} (${code})` : type;
}

/** Like `summaryOf`, as a sentence about an error of the application's callback. */
export function reasonOf(error: unknown): string {
    return error instanceof AssentError ? error.message : `The application threw ${summaryOf(error)}.`;
}

/** Returns the SQLSTATE of an error of pg, mysql2, mariadb or Prisma, or a constant such as ECONNREFUSED. */
function codeOf(error: unknown): string | undefined {
    const { code, sqlState, severity, meta } = Object(error) as {
        [name in "code" | "sqlState" | "severity"]?: unknown;
    } & { meta?: { driverAdapterError?: { cause?: { originalCode?: unknown } } } };
    const state = sqlState ?? (severity ? code : meta?.driverAdapterError?.cause?.originalCode);
    if (typeof state === "string" && /^[\dA-Z]{5}$/.test(state)) return `SQLSTATE ${state}`;
    return typeof code === "string" && /^[A-Z_]{1,64}$/.test(code) ? code : undefined;
}

/** Reports a problem that no caller may be left to receive. */
export function warn(message: string): void {
    process.emitWarning(message, "AssentWarning");
}
