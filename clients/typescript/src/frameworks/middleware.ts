import type { IncomingMessage, ServerResponse } from "node:http";
import { BranchRejectedError, messageOf, PermanentCompensationError, UsageError, warn } from "../api/errors.js";
import { type Assent, serviceOf, stepsOf } from "../assent.js";
import { HOLDER_PATH } from "../database/participant-config.js";
import { isCoordinated, routeOf } from "../http/incoming.js";
import { problem, PROBLEM_JSON } from "../http/problems.js";
import { overrideHeader } from "../http/responses.js";
import { findHandle, handleOf, SagaWork, TOKEN } from "../scope/saga-work.js";
import type { Context, IncomingCall } from "../support/context.js";
import { replace } from "../support/intercept.js";
import { bindRequest, inRequest, isBound } from "../support/request-context.js";
import { handleMessages } from "./holder-endpoint.js";

/** A response that the middleware sends in place of the application. */
export interface OwnResponse {
    status: number;
    headers: Record<string, string>;
    text: string;
}

const CALLBACK =
    /^[^?]*\/assent\/v1\/sagas\/([\w.-]{1,64})\/([\w.-]{1,64})\/([0-9a-f]{64})\/(compensate|complete|forget)(?:\?|$)/;
/** The headers that show that the caller of a request has a saga or a transaction. */
export const CALLER_HEADERS = ["long-running-action", "assent-call", "assent-transaction", "assent-unpropagated"];
const MAX_CALLBACKS = 64;
const MAX_ERROR = 500;

/** The part of `endpoints` that all frameworks share. It serves the coordinators, and binds the saga of a request. */
export class Middleware {
    /** The steps whose callback is running. A retry would only wait for it, with another connection. */
    private readonly running = new Set<string>();

    constructor(private readonly instances: Assent<unknown>[]) {
        if (typeof instances[0]?.step !== "function")
            throw new UsageError("Pass your instance, as in endpoints(assent).");
        for (const instance of instances) stepsOf(instance).hasMiddleware = true;
    }

    /** Calls either `next`, in the request's own context, or `send`. `parsedBody` returns a consumed body. */
    handle<T>(
        request: IncomingMessage,
        response: ServerResponse,
        next: () => T,
        send: (own: OwnResponse) => unknown,
        parsedBody = (): unknown => Reflect.get(request, "body"),
    ): T | Promise<unknown> {
        if (request.url === HOLDER_PATH) return this.messages(request, parsedBody).catch(failureResponse).then(send);
        const link = CALLBACK.exec(request.url ?? "");
        if (link) return this.callback(request, link).catch(failureResponse).then(send);
        if ("assent-transaction" in request.headers)
            for (const instance of this.instances) serviceOf(instance).holder?.servedRequests.add(request);
        return isBound(request) ? inRequest(request, next) : bindRequest(request, callerOf(request, response), next);
    }

    private async messages(request: IncomingMessage, parsedBody: () => unknown): Promise<OwnResponse> {
        try {
            const replies = await handleMessages(this.instances.map(serviceOf), request, parsedBody);
            return respondWith(200, "application/json", JSON.stringify({ replies }));
        } catch (error) {
            if (!(error instanceof BranchRejectedError)) throw error;
            return respondWith(error.status, PROBLEM_JSON, problem(error));
        }
    }

    /** The coordinator retries after every status except 200 and 409, and shows the text to operators. */
    private async callback(
        request: IncomingMessage,
        [, participant, name = "", id = "", relation]: string[],
    ): Promise<OwnResponse> {
        const assent = this.instances.find((instance) => serviceOf(instance).participant?.id === participant);
        const access = assent && serviceOf(assent).callbackAccess;
        if (!access) return respond(404, `This service has no steps of the participant ${participant}.`);
        const permitted = await access
            .permits(request.headers)
            .catch((error: unknown) => warn(`A saga's callback could not be authenticated: ${messageOf(error)}`));
        if (!permitted) return respond(401, access.requirement);
        const method = relation === "forget" ? "DELETE" : "PUT";
        if (request.method !== method) return respond(400, `This callback needs the method ${method}.`);
        const url = sagaUrlOf(request);
        const saga = handleOf(url);
        // A nested saga that has closed is compensated if its parent is cancelled, so its rows stay until "forget".
        const nested = "long-running-action-parent" in request.headers || url.includes("ParentLRA=");
        if (relation === "complete" && nested) return respond(200, "");
        if (this.running.has(id) || this.running.size >= MAX_CALLBACKS)
            return respond(503, "Earlier callbacks are still running.");
        this.running.add(id);
        try {
            await stepsOf(assent).finish({ id, saga, name }, relation === "compensate");
            return respond(200, "");
        } catch (error) {
            warn(`The callback "${relation}" of the step "${name}" failed: ${messageOf(error)}`);
            return respond(error instanceof PermanentCompensationError ? 409 : 500, messageOf(error));
        } finally {
            this.running.delete(id);
        }
    }
}

/** The header tells the coordinator that this endpoint has responded, whatever a middleware does to the rest. */
function respond(status: number, text: string): OwnResponse {
    const response = respondWith(status, "text/plain; charset=utf-8", text.slice(0, MAX_ERROR));
    response.headers["assent-callback"] = status === 200 ? "done" : "failed";
    return response;
}

function respondWith(status: number, type: string, text: string): OwnResponse {
    return { status, text, headers: { "content-type": type, ...(status === 401 && { "www-authenticate": "Bearer" }) } };
}

function failureResponse(error: unknown): OwnResponse {
    return respond(error instanceof BranchRejectedError ? error.status : 500, messageOf(error));
}

/** An LRA client that repeats the header sends the innermost saga last. */
function sagaUrlOf({ headers }: IncomingMessage): string {
    return String(headers["long-running-action"]).split(", ").at(-1)!;
}

/** Returns the part of a request's context that describes its caller's saga or transaction. */
function callerOf(request: IncomingMessage, response: ServerResponse): Partial<Context> {
    const { headers } = request;
    if (!CALLER_HEADERS.some((name) => name in headers)) return {};
    const caller = {
        incoming: isCoordinated(headers) ? watchRejections(request, response) : undefined,
        transactionWithheldFrom: "assent-unpropagated" in headers ? routeOf(request) : undefined,
    };
    // A URL of another form belongs to another coordinator. A step then finds no saga.
    if (findHandle(sagaUrlOf(request))) return { ...caller, saga: joinSaga(request, response) };
    return { ...caller, callerExpectsUndo: true, sagaWithheld: headers["assent-call"] === "unpropagated" };
}

/** Turns a success into 500 if the client has rejected the request's work, because the caller would complete the rest. */
function watchRejections(request: IncomingMessage, response: ServerResponse): IncomingCall {
    const call: IncomingCall = {
        route: routeOf(request),
        transaction: request.headers["assent-transaction"]?.toString(),
    };
    // Library internals: writeHead, here and for a saga's request.
    replace(response, "writeHead", (writeHead) => (status, ...rest) => {
        if (!call.rejection || Number(status) >= 400) return writeHead.call(response, status, ...rest);
        warn(`The status ${Number(status)} was replaced with 500. ${call.rejection.message}`);
        return writeHead.call(response, 500, ...rest);
    });
    return call;
}

/** Begins the work of a request, and reports its effects at the moment when the response's status is written. */
function joinSaga(request: IncomingMessage, response: ServerResponse): SagaWork {
    const parts = (name: string) => request.headers[name]?.toString().split(";") ?? [];
    // Other LRA clients send no ID, so their requests to one path count as retries.
    const [call = routeOf(request), token = ""] = parts("assent-call");
    const [taggedCall, tag = ""] = parts("assent-call-tag");
    const work = new SagaWork(sagaUrlOf(request), TOKEN.test(token) ? token : "", call);
    replace(response, "writeHead", (writeHead) => (status, ...rest) => {
        work.end();
        if (work.failure) work.effects.add("uncertain");
        if (work.failure && Number(status) < 400) {
            warn(`The status ${Number(status)} was replaced with 500. ${work.failure.message}`);
            status = 500;
        }
        const words = [...work.effects, ...work.receipts];
        if (words.length > 0) rest = overrideHeader(response, rest, "Cache-Control", "no-store");
        else words.push("none");
        if (taggedCall === call && /^[0-9a-f-]{1,64}$/.test(tag)) words.push(`saga=${tag}`);
        return writeHead.call(
            response,
            status,
            ...overrideHeader(response, rest, "Assent-Call-Effects", words.join(", ")),
        );
    });
    return work;
}
