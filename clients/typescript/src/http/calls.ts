import { parseList, serializeList } from "structured-headers";
import { AssentError, messageOf, summaryOf, TransactionAbortedError, warn } from "../api/errors.js";
import { isoDuration } from "../api/options.js";
import { labelled } from "../scope/abort-cause.js";
import { isForeign, optionalResultOf } from "../scope/branches.js";
import type { Call, Scope } from "../scope/scope.js";
import type { PropagationHosts } from "./hosts.js";
import { missesBranch, problemOf } from "./problems.js";
import { Resender } from "./resend.js";
import { forApplication } from "./responses.js";

export interface CallInit extends RequestInit {
    /**
     * Lets the transaction commit although the response has an error status or reports no branch. Work that a Spring
     * service has completed before an error response, such as a recorded decline, commits too.
     *
     * In a saga, lets the saga continue after an error response that has left no step in effect.
     */
    optional?: boolean;
    /**
     * With `optional`, makes a Spring service undo all work of a call that fails, as Node.js and Python services always
     * do. If it cannot, the transaction aborts.
     */
    undo?: boolean;
}

export type Fetch = (input: string | URL | Request, init?: CallInit) => Promise<Response>;

export type Send = (request: Request, signal: AbortSignal) => Promise<Response>;

/** The means by which a service sends its calls, and the hosts that receive its transactions and sagas. */
export interface Transport {
    readonly send: Send;
    readonly hosts: PropagationHosts;
}

export const SAFE_METHODS = ["GET", "HEAD", "OPTIONS"];

const REDIRECTS = [301, 302, 303, 307, 308];
const OPTIONAL = "To continue after such a response, pass optional: true to the call.";
const NO_RESPONSE = "no response";
const QUOTING_ERROR = /URL that includes credentials|Failed to parse URL|invalid header value/;
const MAX_HINT = 4096;

/** Sends a business call so that it runs at most once, and records its branches or its failure in the scope. */
export async function call(
    scope: Scope,
    transport: Transport,
    input: string | URL | Request,
    init: CallInit = {},
): Promise<Response> {
    const done = scope.track("A call");
    if (scope.failure) {
        done();
        throw notSent(scope.failure);
    }
    let description = "A call";
    let host: string | undefined;
    let status: number | undefined;
    try {
        const request = createRequest(input, init);
        description = describe(request);
        host = new URL(request.url).host;
        scope.shared = true;
        const sent = { description, joined: false, undone: false };
        scope.calls.push(sent);
        const response = await deliver(scope, transport, request, init, (received) => (status = received));
        const writes = !SAFE_METHODS.includes(request.method);
        sent.joined = adoptBranches(scope, response, writes);
        const veto = scope.branches.veto();
        if (veto?.code === "VOTE_NO" && !response.ok && !init.optional)
            veto.message = `${veto.message ?? ""} (${OPTIONAL})`;
        if (veto)
            scope.fail(labelled(new TransactionAbortedError(scope.id, veto), response.status, veto.branch ?? host));
        if (!init.optional) await requireSuccess(scope, sent, response, writes, host);
        else if (init.undo && sent.joined) requireUndo(scope, sent, response, writes, host);
        return forApplication(response, (error) => {
            if (!writes || !scope.inProgress) return;
            const message = `The response to ${description} was incomplete: ${summaryOf(error)}`;
            labelled(scope.abort("INITIATOR", message, error), NO_RESPONSE, host);
        });
    } catch (error) {
        if (error === scope.failure) throw error;
        const failure = scope.abort("INITIATOR", `${description} failed: ${summaryOf(error)}`, error);
        throw host ? labelled(failure, status ?? NO_RESPONSE, host) : failure;
    } finally {
        done();
    }
}

/** Returns the error of a call that follows a failure, as a retry does. */
function notSent(failure: Error): Error {
    if (!(failure instanceof TransactionAbortedError)) return failure;
    const { transactionId, reason, cause } = failure;
    const message = `This call was not sent, because an earlier call or query has failed: ${reason.message ?? ""}`;
    return new TransactionAbortedError(transactionId, { ...reason, message }, cause === undefined ? {} : { cause });
}

/** Creates the request of a call. Its error can become the reason for an abort, so it quotes no URL or header value. */
export function createRequest(input: string | URL | Request, init: CallInit): Request {
    try {
        return new Request(input, { ...init, redirect: "manual" });
    } catch (error) {
        const [problem] = QUOTING_ERROR.exec(messageOf(error)) ?? [];
        throw problem ? new TypeError(`The call is invalid: ${problem}`) : error;
    }
}

/** Describes a request without its query, which can hold secrets. */
export function describe({ method, url }: Request): string {
    return `${method} ${url.replace(/[?#].*/, "")}`;
}

/** Adds the branches of a response to the scope, and returns whether it has any. */
function adoptBranches(scope: Scope, response: Response, writes: boolean): boolean {
    const header = parseList(response.headers.get("assent-branch") ?? "");
    if (!isForeign(header, scope.id)) return scope.branches.merge(header) > 0;
    if (!writes) return false;
    throw new AssentError("Its response belongs to another transaction. Keep caches and gateways from replaying it.");
}

/** Applies the rules for a call that is not optional. */
async function requireSuccess(
    scope: Scope,
    { description, joined }: Call,
    response: Response,
    writes: boolean,
    host: string,
): Promise<void> {
    const abort = (message: string, cause?: Error) =>
        labelled(scope.abort("INITIATOR", message, cause), response.status, host);
    const aborts = writes || (REDIRECTS.includes(response.status) && response.headers.has("location"));
    const { text = "", code } =
        !response.ok && (aborts || response.status === 409) ? await scope.inTime(problemOf(response)) : {};
    // The application's own problem can contain customers' data, so it stays out of the abort's reason.
    const [problem, cause] = code || !text ? [text] : ["", new Error(text)];
    const secondCall = secondCallOf(response, problem);
    if (secondCall) {
        const explanation = `${description} was rejected (branch-prepared): ${secondCall}`;
        // The application's own check of the status would replace the explanation with an error of its own.
        if (aborts) throw abort(explanation);
        warn(explanation);
    }
    if (!aborts) return;
    if (!response.ok) {
        abort(`${description} responded with ${response.status}. ${OPTIONAL} ${problem}`.trim(), cause);
    } else if (!joined) {
        const error = scope.misuse(
            `${description} reported no branch, so its work is not part of the transaction and may have committed alone. ` +
                "Make the route a branch, and let gateways pass the Assent- headers. If the call need not write, pass optional: true.",
        );
        throw labelled(error, "no branch", host);
    }
}

/** Checks that the status agrees with the service's report on the work, which is `undone`, `kept` or missing. */
function requireUndo(
    scope: Scope,
    { description }: Call,
    { status, headers }: Response,
    writes: boolean,
    host: string,
): void {
    const abort = (message: string) => labelled(scope.abort("INITIATOR", message), status, host);
    const report = optionalResultOf(parseList(headers.get("assent-branch") ?? ""));
    if (status >= 400 && writes && report !== "undone" && report !== "kept") {
        abort(
            `${description} responded with ${status}, and the service has not undone its work. ` +
                "Upgrade its SDK, and let gateways forward Assent-Optional and Assent-Undo.",
        );
    } else if (status < 400 && report === "undone") {
        abort(`${description} was undone, but responded with ${status}. Keep gateways from replacing an error status.`);
    }
}

/** Sends a request until it reaches the instance that holds the service's branch. */
async function deliver(
    scope: Scope,
    { send, hosts }: Transport,
    original: Request,
    init: CallInit,
    onStatus: (status: number | undefined) => void,
): Promise<Response> {
    const resender = new Resender(scope, hosts, original, init);
    for (let request = original; ;) {
        propagate(scope, request.headers);
        if (init.optional) request.headers.set("assent-optional", "?1");
        if (init.optional && init.undo) request.headers.set("assent-undo", "?1");
        const response = await sendInTime(scope, send, request, init.signal ?? original.signal);
        onStatus(response.status);
        const problem = response.status === 409 ? await scope.inTime(problemOf(response)) : undefined;
        if (!problem || !missesBranch(problem.code)) return response;
        const joined = adoptBranches(scope, response, true);
        const next = problem.code === "branch-elsewhere" && !joined && (await resender.next(problem));
        if (!next) throw new AssentError(`It did not reach the service's branch. ${resender.remedy}${problem.text}`);
        scope.check();
        onStatus(undefined);
        request = next;
    }
}

async function sendInTime(scope: Scope, send: Send, request: Request, signal: AbortSignal): Promise<Response> {
    const expiry = new AbortController();
    try {
        return await scope.inTime(send(request, AbortSignal.any([signal, expiry.signal])));
    } catch (error) {
        expiry.abort();
        throw error;
    }
}

/** Returns the explanation of a service that has rejected a call because its branch is prepared. */
function secondCallOf({ headers }: Response, problem: string): string | undefined {
    const explanation = headers.get("assent-branch-prepared");
    if (explanation || !problem.includes("urn:assent:problem:branch-prepared")) return explanation ?? undefined;
    return `The service accepts no further call in this transaction. Send a list in one call instead. ${problem}`;
}

function propagate({ id, deadline, propagation, branches }: Scope, headers: Headers): void {
    // Applications often copy the headers of their own request, but these describe a single call.
    for (const name of [...headers.keys()]) {
        if (name.startsWith("assent-") && name !== "assent-prepare") headers.delete(name);
    }
    const values = {
        "assent-transaction": id,
        "assent-timeout": isoDuration(deadline.left),
        "assent-protocol": propagation.protocol,
        "assent-waiting": serializeList(propagation.waiting.map((participant) => [participant, new Map()])),
        "assent-branches": branches.live(propagation.branches),
    };
    for (const [name, value] of Object.entries(values)) {
        if (value && value.length <= MAX_HINT) headers.set(name, value);
    }
}
