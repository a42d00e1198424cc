import type { IncomingMessage, ServerResponse } from "node:http";
import { BranchRejectedError, messageOf, summaryOf, UsageError, warn } from "../api/errors.js";
import { type Assent, serviceOf, stepsOf } from "../assent.js";
import { HOLDER_PATH } from "../database/participant-config.js";
import { bindRequest, inRequest, isBound } from "../support/request-context.js";
import { callerOf } from "./caller-context.js";
import { serveMessages } from "./holder-endpoint.js";
import { callbackResponse, type OwnResponse } from "./own-response.js";
import { parseCallback, SagaCallbacks } from "./saga-callbacks.js";

/**
 * The part of `endpoints` that all frameworks share. It sends each request to one of three places:
 *
 * - A coordinator's messages for held branches go to `serveMessages`.
 * - A coordinator's callback for a saga's step goes to `SagaCallbacks`.
 * - Any other request goes to the application, in a context that describes its caller's saga or transaction.
 */
export class Middleware {
    private readonly callbacks: SagaCallbacks;

    constructor(private readonly instances: Assent<unknown>[]) {
        if (typeof instances[0]?.step !== "function")
            throw new UsageError("Pass your instance, as in endpoints(assent).");
        for (const instance of instances) stepsOf(instance).hasMiddleware = true;
        this.callbacks = new SagaCallbacks(instances);
    }

    /**
     * Calls either `next` or `send`.
     *
     * @param next passes the request on to the application
     * @param send sends the response to a coordinator's request
     * @param parsedBody returns the body if a parser of the application has already read it
     */
    handle<T>(
        request: IncomingMessage,
        response: ServerResponse,
        next: () => T,
        send: (own: OwnResponse) => unknown,
        parsedBody = (): unknown => Reflect.get(request, "body"),
    ): T | Promise<unknown> {
        if (request.url === HOLDER_PATH)
            return serveMessages(this.instances, request, parsedBody).catch(failureResponse).then(send);
        const callback = parseCallback(request.url ?? "");
        if (callback) return this.callbacks.serve(request, callback).catch(failureResponse).then(send);
        if ("assent-transaction" in request.headers)
            for (const instance of this.instances) serviceOf(instance).holder?.servedRequests.add(request);
        // A route can repeat the middleware, which then only returns to the request's context.
        return isBound(request) ? inRequest(request, next) : bindRequest(request, callerOf(request, response), next);
    }
}

function failureResponse(error: unknown): OwnResponse {
    if (!(error instanceof BranchRejectedError)) warn(`A coordinator's request failed: ${messageOf(error)}`);
    return callbackResponse(error instanceof BranchRejectedError ? error.status : 500, summaryOf(error));
}
