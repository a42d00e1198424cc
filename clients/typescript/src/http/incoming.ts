import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { parseList } from "structured-headers";
import { BranchRejectedError } from "../api/errors.js";
import { DEFAULT_TIMEOUT, isoMillis, MAX_TIMEOUT, TRANSACTION_ID } from "../api/options.js";
import { Scope } from "../scope/scope.js";
import { type Context, currentContext } from "../support/context.js";
import { Deadline } from "../support/deadline.js";

const REQUIRED =
    "This route needs the Assent-Transaction header. Call it in a transaction, with tx.fetch or assent.fetch. " +
    "If the caller has one, check that its axios is 1.12 or later, and use tx.fetch in listeners and queued jobs. " +
    'Only for callers without a transaction, give the branch the option outside: "local".';
const UNPROPAGATED =
    "The caller has a transaction that it did not send. " +
    "List this host in its assent.propagation.hosts, propagationHosts or propagation_hosts.";

/** Validates the propagation headers of a business call, and returns its scope. */
export function scopeOf(headers: IncomingHttpHeaders, participant: string | undefined): Scope {
    const header = (name: string) => headers[name.toLowerCase()]?.toString();
    const malformed = (name: string, form: string) =>
        new BranchRejectedError(400, "invalid-request", `${name} must be ${form}.`);
    const ids = (name: string) => {
        try {
            return parseList(header(name) ?? "")
                .map(([id]) => id)
                .filter((id) => typeof id === "string");
        } catch {
            throw malformed(name, "a list of quoted participant IDs");
        }
    };

    const id = header("Assent-Transaction");
    if (id === undefined)
        throw new BranchRejectedError(
            428,
            "transaction-required",
            header("Assent-Unpropagated") ? UNPROPAGATED : REQUIRED,
        );
    if (!TRANSACTION_ID.test(id))
        throw new BranchRejectedError(
            400,
            "malformed-id",
            "Assent-Transaction must be 40 characters from 0-9 and a-v.",
        );
    const text = header("Assent-Timeout");
    const timeout = text === undefined ? DEFAULT_TIMEOUT : isoMillis(text);
    if (!(timeout <= MAX_TIMEOUT)) throw malformed("Assent-Timeout", "a duration of at most 24 hours, such as PT10S");
    if (timeout === 0) throw new BranchRejectedError(409, "transaction-over", "The deadline has passed.");
    const protocol = header("Assent-Protocol");
    if (participant && protocol === "THREE_PHASE")
        throw new BranchRejectedError(409, "unsupported-protocol", `${participant} needs TWO_PHASE or PAXOS_COMMIT.`);
    const waiting = ids("Assent-Waiting");
    if (participant && waiting.includes(participant))
        throw new BranchRejectedError(
            409,
            "branch-waiting",
            `The branch of ${participant} is waiting for this call. Do the work there with db, instead of calling back.`,
        );
    const branches = ids("Assent-Branches").length > 0 ? header("Assent-Branches")! : "";
    return new Scope(id, new Deadline(timeout), { protocol, waiting, branches });
}

/** Describes a request without its query, which can hold secrets. */
export function routeOf({ method, url }: IncomingMessage): string {
    return `${method} ${url?.replace(/\?.*/, "")}`;
}

/** Returns whether the caller has a transaction or a saga of Assent, which a successful response lets it complete. */
export function isCoordinated(headers: IncomingHttpHeaders): boolean {
    return ["assent-call", "assent-transaction", "assent-unpropagated"].some((name) => name in headers);
}

/** Keeps an error handler from reporting rejected work as a success, and returns the error. */
export function recordRejection(error: Error): Error {
    const { incoming, scope } = (currentContext() ?? {}) as Partial<Context> & { scope?: Scope };
    // A branch or a step sees for itself whether the error leaves its callback.
    if (incoming && !scope?.active) incoming.rejection = error;
    return error;
}
