import { UsageError } from "../api/errors.js";
import { SagaWork } from "../scope/saga-work.js";
import type { Scope } from "../scope/scope.js";
import { call, type CallInit, SAFE_METHODS, type Transport } from "./calls.js";
import { callInSaga, removeContextHeaders } from "./saga-calls.js";

type Input = string | URL | Request;

/** Sends a call of a transaction. It takes part, stays outside or is refused, depending on its host. */
export async function fetchInTransaction(
    scope: Scope,
    transport: Transport,
    input: Input,
    init?: CallInit,
): Promise<Response> {
    const url = unlistedUrl(transport, input);
    if (!url) return call(scope, transport, input, init);
    if (!transport.hosts.declared) throw scope.reject(undeclared(url));
    return callOutside(transport, input, init, { transaction: true, saga: SagaWork.current !== undefined });
}

/** Like `fetchInTransaction`, for a saga. */
export async function fetchInSaga(
    work: SagaWork,
    transport: Transport,
    input: Input,
    init?: CallInit,
): Promise<Response> {
    const url = unlistedUrl(transport, input);
    if (!url) return callInSaga(work, transport.send, input, init);
    if (transport.hosts.declared) return callOutside(transport, input, init, { transaction: false, saga: true });
    const error = new UsageError(undeclared(url));
    if (!work.ended) work.fail(error.message, error);
    throw error;
}

/** Returns the call's URL if its host takes no part. An invalid URL fails later, when the request is created. */
function unlistedUrl({ hosts }: Transport, input: Input): URL | undefined {
    const text = input instanceof Request ? input.url : String(input);
    const url = URL.canParse(text) ? new URL(text) : undefined;
    return url && !hosts.includes(url) ? url : undefined;
}

function undeclared({ host }: URL): string {
    return (
        `The call to ${host} was not sent, because only loopback takes part in transactions and sagas by default. ` +
        "List the hosts of your own services in the option propagationHosts. Calls to all others then stay outside."
    );
}

/** Sends an ordinary request. Its marks make a participant reject it, instead of working independently. */
function callOutside(
    { send }: Transport,
    input: Input,
    init: CallInit | undefined,
    caller: { transaction: boolean; saga: boolean },
): Promise<Response> {
    const request = new Request(input, init);
    removeContextHeaders(request.headers);
    if (caller.transaction) request.headers.set("assent-unpropagated", "?1");
    if (caller.saga && !SAFE_METHODS.includes(request.method)) request.headers.set("assent-call", "unpropagated");
    return send(request, init?.signal ?? request.signal);
}
