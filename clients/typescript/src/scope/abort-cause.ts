import { BranchRejectedError, reasonOf, TransactionAbortedError } from "../api/errors.js";

/** The two parts by which the coordinator groups aborts. Without a service, the failure is this service's own. */
interface Label {
    service: string | undefined;
    failure: string;
}

const labels = new WeakMap<object, Label>();

/** Records the status or kind of a failure, and the called service that has caused it. Returns the error. */
export function labelled(error: Error, failure: string | number, service?: string): Error {
    labels.set(error, { service, failure: String(failure) });
    return error;
}

/** Returns the start of the message of an abort request, such as `[stock: 409] `. */
export function labelOf(error: unknown, ownName: string): string {
    const type = error instanceof Error ? error.constructor.name : "";
    const kind = error instanceof BranchRejectedError ? String(error.status) : type;
    const { service = ownName, failure = kind } = labels.get(error as object) ?? {};
    const name = service.replace(/[\s\]]/g, "_").slice(0, 128);
    return `[${name}: ${failure.replace(/[\]\r\n]/g, "_").slice(0, 64) || "Error"}] `;
}

/** Describes the error that has ended a callback. An earlier failure comes first, because it is usually the cause. */
export function describeFailure(first: Error | undefined, last: unknown): string {
    const text = reasonOf(last);
    if (!first) return text;
    const essence = (first instanceof TransactionAbortedError && first.reason.message) || reasonOf(first);
    return text.includes(essence) ? text : `${reasonOf(first)} Then: ${text}`;
}
