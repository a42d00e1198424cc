import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import type { Context } from "hono" with { "resolution-mode": "import" };
import { BranchRejectedError, messageOf, UsageError, warn } from "../api/errors.js";
import type { BranchOptions } from "../api/options.js";
import { type Assent, serviceOf } from "../assent.js";
import { HOLDER_PATH } from "../database/participant-config.js";
import { problem, PROBLEM_JSON } from "../http/problems.js";
import type { Transaction } from "../service/service.js";
import { CALLER_HEADERS } from "./caller-context.js";
import { Middleware } from "./middleware.js";
import { buffer, isResponse } from "./web-response.js";

/**
 * Makes a Hono route a branch of the caller's transaction. The application must run on `@hono/node-server`.
 *
 * The handler returns a response, or a value to send as JSON. The response is read completely before the branch is
 * prepared. An error or a status of 400 or above rolls the branch back.
 *
 * @example
 * app.post("/accounts/:id", branch(assent, async (c, db) => {
 *   await db.query("INSERT INTO account VALUES ($1, 0)", [c.req.param("id")]);
 *   return { balance: 0 };
 * }));
 */
export function branch<Db, Ctx extends Context = Context>(
    assent: Assent<Db>,
    handler: (c: Ctx, db: Db, tx: Transaction<Db>) => unknown,
    options?: BranchOptions,
): (c: Ctx) => Promise<Response> {
    return async (c) => {
        const { incoming, outgoing } = exchangeOf(assent, c);
        const serve = async (tx: Transaction<Db>) => {
            const result = await handler(c, tx.db, tx);
            if (result instanceof Error) throw result;
            // Hono ignores the result of a handler that has assigned c.res.
            const response = await buffer(c.finalized ? c.res : responseOf(c, result));
            if (!outgoing.headersSent) outgoing.statusCode = response.status;
            return response;
        };
        try {
            return respond(c, await assent.branch(incoming, outgoing, serve, options));
        } catch (error) {
            if (outgoing.headersSent) {
                // Hono cannot send an error response now.
                warn(messageOf(error));
                outgoing.end();
                return respond(c, alreadySent());
            }
            if (!(error instanceof BranchRejectedError)) throw error;
            return reject(c, error);
        }
    };
}

/**
 * Returns the middleware that serves the coordinators' requests, and lets routes run steps in their caller's saga.
 * Pass it to `app.use` before your authentication and your routes. Repeat it directly before each handler that is no
 * branch and uses the client, because a middleware in between can lose the request's context.
 *
 * @example
 * app.use(endpoints(assent));
 * app.post("/charges", authenticate, endpoints(assent), createCharge);
 */
export function endpoints(...instances: Assent<unknown>[]): (c: Context, next: () => Promise<void>) => Promise<void> {
    const middleware = new Middleware(instances);
    return async (c, next) => {
        if (needsMiddleware(c)) {
            const { incoming, outgoing } = exchangeOf(instances[0]!, c);
            await middleware.handle(
                incoming,
                outgoing,
                next,
                ({ text, ...init }) => (c.res = new Response(text, init)),
                () => c.req.text(),
            );
        } else await next();
        // Hono's error handler has already made a 500 of a rejection that a later handler has thrown.
        if (c.error instanceof BranchRejectedError && c.res.status === 500) reject(c, c.error);
    };
}

/** An alias of {@link endpoints}. */
export const sagas = endpoints;

/** Without `node:http`, the middleware throws. A request that does not concern Assent must still work there. */
function needsMiddleware(c: Context): boolean {
    const hasNodeResponse = Boolean((c.env as Partial<NodeExchange> | undefined)?.outgoing);
    return hasNodeResponse || c.req.path === HOLDER_PATH || CALLER_HEADERS.some((name) => c.req.header(name));
}

/** Returns a response that Hono's server does not write. */
function alreadySent(): Response {
    // The server replaces the global Response with a class whose header it would ignore. A clone is a standard Response.
    return new Response(null, { status: 500, headers: { "x-hono-already-sent": "true" } }).clone();
}

function reject(c: Context, error: BranchRejectedError): Response {
    return respond(
        c,
        new Response(problem(error), { status: error.status, headers: { "content-type": PROBLEM_JSON } }),
    );
}

interface NodeExchange {
    incoming: IncomingMessage;
    outgoing: ServerResponse;
}

/**
 * Returns the request and response of `node:http`, which `@hono/node-server` provides.
 *
 * The client needs that response to see and correct the final status, which later middleware can change.
 */
function exchangeOf(assent: Assent<unknown>, c: Context): NodeExchange {
    const { incoming, outgoing } = (c.env ?? {}) as Partial<NodeExchange>;
    if (incoming && outgoing) return { incoming, outgoing };
    if (serviceOf(assent).inUnitTest) return simulatedExchange(c);
    throw new UsageError(
        "Assent needs the request of node:http. Serve the application with @hono/node-server. " +
            "To test it with app.request(), call useLocalTransactions() first.",
    );
}

/** Creates substitutes for a test that calls `app.request()`, which uses no server. Their response is never sent. */
function simulatedExchange({ req }: Context): NodeExchange {
    const incoming = Object.assign(new IncomingMessage(new Socket()), { method: req.method, headers: req.header() });
    return { incoming, outgoing: new ServerResponse(incoming) };
}

/** Replaces a response that the handler has assigned. Without the reset, Hono would copy its headers. */
function respond(c: Context, response: Response): Response {
    if (!c.finalized) return response;
    c.res = undefined;
    return (c.res = response);
}

function responseOf(c: Context, result: unknown): Response {
    if (isResponse(result)) return result;
    return result === undefined ? c.body(null) : c.json(result as never);
}
