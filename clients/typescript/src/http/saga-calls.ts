import { randomUUID } from "node:crypto";
import { summaryOf } from "../api/errors.js";
import { digest, type SagaWork, TOKEN } from "../scope/saga-work.js";
import type { Scope } from "../scope/scope.js";
import { currentContext } from "../support/context.js";
import { type CallInit, createRequest, describe, SAFE_METHODS, type Send } from "./calls.js";
import { forApplication } from "./responses.js";

const KNOWN_EFFECTS = ["applied", "failed", "nested", "unconfirmed"];
const REMEDY = "A failed call cancels its saga. To continue after a refusal, pass optional: true to the call.";
const NOT_A_REFUSAL = "The call is optional, but a step of it may be in effect.";

const tagOf = (work: SagaWork) => digest(work.handle).slice(0, 16);

/** Sends a call of a saga exactly once, and records its effects or its failure. */
export async function callInSaga(
    work: SagaWork,
    send: Send,
    input: string | URL | Request,
    init: CallInit = {},
): Promise<Response> {
    const request = createRequest(input, init);
    const description = describe(request);
    const writes = !SAFE_METHODS.includes(request.method);
    const lost = (error: unknown) =>
        writes && !work.ended ? work.fail(`${description} failed: ${summaryOf(error)}`, error) : error;
    const sent = { description, joined: true, undone: false };
    const exchange = async () => {
        propagate(work, request.headers, writes ? work.nextCallId(request) : randomUUID());
        const response = await send(request, init.signal ?? request.signal).catch((error: unknown) => {
            throw lost(error);
        });
        const failure = record(work, response, writes, init.optional);
        if (failure) work.fail(`${description} ${failure}`);
        else if (!response.ok) sent.joined = false;
        return forApplication(response, lost);
    };
    if (!writes) return exchange();
    // The rollback of an enclosing step or savepoint would not undo this call.
    const { scope } = (currentContext() ?? {}) as { scope?: Scope };
    scope?.calls.push(sent);
    return work.track(description, exchange);
}

/** Removes the headers of another call, which the application may have copied from its own request. */
export function removeContextHeaders(headers: Headers): void {
    for (const name of [...headers.keys()]) if (/^(?:assent-|long-running-action)/.test(name)) headers.delete(name);
}

function propagate(work: SagaWork, headers: Headers, id: string): void {
    removeContextHeaders(headers);
    headers.set("long-running-action", work.url);
    headers.set("assent-call", work.token ? `${id};${work.token}` : id);
    headers.set("assent-call-tag", `${id};${tagOf(work)}`);
}

/** Records the effects of a response, and describes it if the saga must not close. */
function record(
    work: SagaWork,
    { headers, ok, status }: Response,
    writes: boolean,
    optional = false,
): string | undefined {
    const words: string[] =
        headers
            .get("assent-call-effects")
            ?.toLowerCase()
            .match(/[^\s,]+/g) ?? [];
    const reported = words.filter((word) => word !== "none" && !word.startsWith("saga="));
    if (reported.length > 0 && words.some((word) => word.startsWith("saga=") && word !== `saga=${tagOf(work)}`))
        return writes ? "received a response of another saga. Keep caches and gateways from replaying it." : undefined;
    const receipts = reported.filter((word) => TOKEN.test(word));
    const effects = reported.filter((word) => !TOKEN.test(word));
    receipts.forEach((receipt) => work.addReceipt(receipt));
    if (!ok && optional && (writes || words.length > 0)) {
        const refused = recordRefusal(work, words.length > 0 ? effects : ["unconfirmed"]);
        return refused ? undefined : `responded with ${status}. ${NOT_A_REFUSAL}`;
    }
    if (!ok && (writes || effects.includes("applied"))) return `responded with ${status}. ${REMEDY}`;
    if ((ok && effects.includes("failed")) || effects.some((effect) => !KNOWN_EFFECTS.includes(effect)))
        return `responded with ${status}, although one of its steps or calls had failed. Let that service rethrow the error.`;
    if (effects.includes("applied") && receipts.length > 0) work.effects.delete("failed");
    if (writes && words.length === 0) work.effects.add("applied");
    effects.forEach((effect) => work.effects.add(effect));
    return undefined;
}

/** Returns whether the saga can continue after an optional call has failed with these effects. */
function recordRefusal(work: SagaWork, effects: string[]): boolean {
    if (effects.some((effect) => effect !== "failed" && effect !== "unconfirmed")) return false;
    if (!effects.includes("unconfirmed")) return true;
    // A gateway may have responded for a service that ran its step. The missing receipt then prevents the close.
    work.effects.add("unconfirmed");
    return work.token !== "";
}
