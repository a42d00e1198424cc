import type { Context } from "koa";
import { BranchRejectedError } from "../api/errors.js";
import type { BranchOptions } from "../api/options.js";
import type { Assent } from "../assent.js";
import { problem, PROBLEM_JSON } from "../http/problems.js";
import type { Transaction } from "../service/service.js";
import { markHeaders } from "./failure.js";
import { Middleware } from "./middleware.js";
import { isResponse, unpack } from "./web-response.js";

/**
 * Makes a Koa route a branch of the caller's transaction.
 *
 * The handler sets `ctx.body`, or returns the body. An error or a status of 400 or above rolls the branch back.
 *
 * @example
 * router.post("/accounts/:id", branch(assent, async (ctx, db) => {
 *   await db.query("INSERT INTO account VALUES ($1, 0)", [ctx.params.id]);
 *   return { balance: 0 };
 * }));
 */
export function branch<Db, Ctx extends Context = Context>(
    assent: Assent<Db>,
    handler: (ctx: Ctx, db: Db, tx: Transaction<Db>) => unknown,
    options?: BranchOptions,
): (ctx: Ctx) => Promise<void> {
    return async (ctx) => {
        const resetHeaders = markHeaders(ctx.res);
        // Koa's initial status is 404, which could not be told from a 404 with which the handler rolls back.
        if (ctx.status === 404) ctx.res.statusCode = 200;
        const serve = async (tx: Transaction<Db>) => {
            const result = await handler(ctx, tx.db, tx);
            if (result instanceof Error) throw result;
            const body = isResponse(result)
                ? await unpack(result, ctx.res, (name, value) => ctx.set(name, value))
                : result;
            if (ctx.body !== undefined || ctx.headerSent) return;
            // Assigning a body resets a status that was not assigned through Koa.
            const { status } = ctx;
            ctx.body = body ?? (status < 400 ? "" : ctx.message);
            ctx.status = status;
        };
        try {
            await assent.branch(ctx.req, ctx.res, serve, options);
        } catch (error) {
            // Koa leaves a response open if an error follows its headers.
            if (ctx.headerSent) {
                ctx.res.end();
                throw error;
            }
            resetHeaders();
            if (!(error instanceof BranchRejectedError)) {
                ctx.body = null;
                ctx.status = 500;
                throw error;
            }
            ctx.body = problem(error);
            ctx.status = error.status;
            ctx.type = PROBLEM_JSON;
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
 * router.post("/charges", authenticate, endpoints(assent), createCharge);
 */
export function endpoints(
    ...instances: Assent<unknown>[]
): (ctx: Context, next: () => Promise<unknown>) => Promise<unknown> {
    const middleware = new Middleware(instances);
    return (ctx, next) =>
        middleware.handle(
            ctx.req,
            ctx.res,
            next,
            ({ status, headers, text }) => {
                ctx.set(headers);
                ctx.body = text;
                ctx.status = status;
            },
            (): unknown => Reflect.get(ctx.request, "body"),
        );
}

/** An alias of {@link endpoints}. */
export const sagas = endpoints;
