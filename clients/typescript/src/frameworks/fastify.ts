import type { FastifyInstance, FastifyReply, FastifyRequest, RouteGenericInterface } from "fastify";
import { AssentError, BranchRejectedError, UsageError } from "../api/errors.js";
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
        const held = new HeldReply(reply);
        try {
            await assent.branch(
                request.raw,
                reply.raw,
                async (tx) => {
                    const result = await handler.call(request.server, request, tx.db, { ...tx, reply: held.view });
                    if (result === held.view) held.requireResponse();
                    else if (isResponse(result))
                        held.send(await unpack(result, reply, (name, value) => reply.header(name, value)));
                    else held.send(result);
                    if (held.failure) throw held.failure;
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
        return reply.send(held.payload);
    };
}

/** Keeps back what a handler sends, so that the caller cannot see a success before the branch is prepared. */
class HeldReply {
    /** The reply that the handler receives. Its `send` leads to this object. */
    readonly view: FastifyReply;
    /** The first error that the handler has sent, or its misuse of the reply. */
    failure: Error | undefined;
    private readonly response: HeldResponse<{ payload: unknown }>;

    constructor(private readonly reply: FastifyReply) {
        this.response = new HeldResponse(reply, (name, value) => reply.header(name, value));
        const send = (payload: unknown) => {
            this.send(payload);
            return this.view;
        };
        // Library internals: send holds the response until the branch is prepared.
        this.view = new Proxy(reply, {
            get(target, name): unknown {
                if (name === "send") return send;
                // A reply is a thenable that waits for the response, so `return reply.send()` would wait for itself.
                if (name === "then") return undefined;
                return Reflect.get(target, name);
            },
        });
    }

    get payload(): unknown {
        return this.response.body?.payload;
    }

    /** Records a response. An `Error`, or an error status after the headers have gone out, fails the branch instead. */
    send(payload: unknown): void {
        const { raw, statusCode } = this.reply;
        if (payload instanceof Error) {
            this.failure ??= payload;
            failBranch(raw, this.failure);
        } else if (raw.headersSent && statusCode >= 400) {
            failBranch(raw, new AssentError(`The handler reported status ${statusCode} after its response.`));
        } else {
            this.response.hold({ payload });
        }
    }

    /** Called if the handler has returned its reply, which in Fastify announces a `send` that may still be to come. */
    requireResponse(): void {
        const responded = this.response.body || this.reply.raw.headersSent || this.reply.statusCode >= 400;
        if (!responded) this.failure ??= new UsageError(UNSENT_REPLY);
        this.send(undefined);
    }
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

/** An alias of {@link endpoints}. */
export const sagas = endpoints;
