import type { FastifyInstance, FastifyReply, FastifyRequest, RouteGenericInterface } from "fastify";
import { BranchRejectedError, UsageError } from "../api/errors.js";
import type { BranchOptions } from "../api/options.js";
import type { Assent } from "../assent.js";
import { problem, PROBLEM_JSON } from "../http/problems.js";
import type { Transaction } from "../service/service.js";
import { failBranch } from "../transaction/participant.js";
import { markHeaders } from "./failure.js";
import { HeldResponse } from "./held-response.js";
import { Middleware } from "./middleware.js";
import { hookFastifyRoutes } from "./route-hooks.js";
import { isResponse, unpack } from "./web-response.js";

const UNSENT_REPLY =
    "The handler returned its reply without sending it, but a branch cannot wait for a later response. " +
    "Await all work, and then send the reply, return a payload or return nothing.";

/**
 * Makes a Fastify route a branch of the caller's transaction.
 *
 * The handler returns its payload, or responds through `tx.reply`. In both cases, the response is held until the
 * branch is prepared. An error or a status of 400 or above rolls the branch back.
 *
 * @example
 * app.post("/accounts/:id", branch(assent, async (request, db) => {
 *   await db.query("INSERT INTO account VALUES ($1, 0)", [request.params.id]);
 *   return { balance: 0 };
 * }));
 */
export function branch<Db, Route extends RouteGenericInterface = RouteGenericInterface>(
    assent: Assent<Db>,
    handler: (
        this: FastifyInstance,
        request: FastifyRequest<Route>,
        db: Db,
        tx: Transaction<Db> & { reply: FastifyReply },
    ) => unknown,
    options?: BranchOptions,
): (request: FastifyRequest<Route>, reply: FastifyReply) => Promise<void> {
    return async (request, reply) => {
        const resetHeaders = markHeaders(reply);
        const held = new HeldResponse<{ payload: unknown }>(reply, (name, value) => reply.header(name, value));
        let failure: Error | undefined;
        const hold = (payload: unknown) => {
            if (payload instanceof Error) failBranch(reply.raw, (failure ??= payload));
            else if (reply.raw.headersSent && reply.statusCode >= 400)
                failBranch(reply.raw, new Error(`The handler reported status ${reply.statusCode} after its response.`));
            else held.hold({ payload });
        };
        // Library internals: send holds the response until the branch is prepared.
        // A reply is a thenable that waits for the response, so `return reply.send()` would wait for itself.
        const holding: FastifyReply = new Proxy(reply, {
            get(target, name): unknown {
                if (name !== "send") return name === "then" ? undefined : Reflect.get(target, name);
                return (payload: unknown) => {
                    hold(payload);
                    return holding;
                };
            },
        });
        try {
            await assent.branch(
                request.raw,
                reply.raw,
                async (tx) => {
                    const result = await handler.call(request.server, request, tx.db, { ...tx, reply: holding });
                    // Returning the reply tells Fastify to wait for a later send().
                    if (result === holding && !held.body && !reply.raw.headersSent && reply.statusCode < 400)
                        failure ??= new UsageError(UNSENT_REPLY);
                    if (isResponse(result))
                        hold(await unpack(result, reply, (name, value) => reply.header(name, value)));
                    else hold(result === holding ? undefined : result);
                    if (failure) throw failure;
                },
                options,
            );
        } catch (error) {
            if (reply.raw.headersSent) {
                // Fastify cannot send an error response now.
                request.log.error(error);
                reply.hijack().raw.end();
                return;
            }
            resetHeaders();
            if (!(error instanceof BranchRejectedError)) throw error;
            return reply.code(error.status).type(PROBLEM_JSON).send(problem(error));
        }
        return reply.send(held.body?.payload);
    };
}

/**
 * Returns the hook that serves the coordinators' requests, and lets routes run steps in their caller's saga.
 * Add it to the root instance for `onRequest`, before your authentication and your routes.
 *
 * @example
 * app.addHook("onRequest", endpoints(assent));
 */
export function endpoints(
    ...instances: Assent<unknown>[]
): (request: FastifyRequest, reply: FastifyReply, done: () => void) => void {
    const middleware = new Middleware(instances);
    hookFastifyRoutes();
    return (request, reply, done) =>
        void middleware.handle(
            request.raw,
            reply.raw,
            done,
            ({ status, headers, text }) => void reply.code(status).headers(headers).send(text),
        );
}

/** The earlier name of {@link endpoints}. */
export const sagas = endpoints;
