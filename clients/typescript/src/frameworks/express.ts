import type { Request, RequestHandler, Response } from "express";
import { BranchRejectedError, messageOf, UsageError } from "../api/errors.js";
import type { BranchOptions } from "../api/options.js";
import type { Assent } from "../assent.js";
import { problem, PROBLEM_JSON } from "../http/problems.js";
import { onClose } from "../http/responses.js";
import type { Transaction } from "../service/service.js";
import { type Method, replace } from "../support/intercept.js";
import { runMiddleware } from "../support/request-context.js";
import { failBranch, limitIdleTime } from "../transaction/participant.js";
import { markHeaders } from "./failure.js";
import { HeldResponse } from "./held-response.js";
import { isResponse, unpack } from "./web-response.js";

export { endpoints, sagas } from "./node-http.js";

/** The error of a handler that takes `db` for the response, or `tx` for the next function. */
const CONTROLLER_ERROR = /(?:^next|\.(?:status|sendStatus|json|send|set|location|redirect|render)) is not a function$/;
const CONTROLLER_REMEDY =
    ". The handler of a branch receives (request, db, tx). " +
    "For a handler with (req, res, next), write branch(assent, controller(handler)).";
const PASSED_ON =
    "The controller of a branch called next() without an error, but later handlers would run outside the branch. " +
    "Respond in the controller, or pass all of them to controller().";

/** Returns whether an argument of `next` is an error. With "route" or "router", a handler only skips other handlers. */
function isError(argument: unknown): boolean {
    return Boolean(argument) && argument !== "route" && argument !== "router";
}

/**
 * Adapts ordinary handlers with `(req, res, next)` for {@link branch}. They reach the branch through `assent.db`.
 * The branch ends when one has responded and their promises have settled, or when one fails. It rolls back if the
 * client has gone, the promises have settled, and no query or response follows for 30 seconds.
 *
 * @example
 * app.post("/accounts/:id", branch(assent, controller(validate, openAccount)));
 */
export function controller<Params = Record<string, string>>(
    ...handlers: RequestHandler<Params>[]
): (request: Request<Params>, db: unknown, tx: { response: Response }) => Promise<void> {
    return (request, _, { response }) =>
        new Promise((resolve, reject) => {
            const running: Promise<unknown>[] = [];
            // A handler can go on in a callback after its promise has settled, so only idle time reveals its end.
            const limitIdleTimeOnceSettled = async () => {
                // The list can grow meanwhile.
                for (let seen = 0; seen < running.length; seen++) await running[seen];
                if (!response.writableEnded) limitIdleTime(response);
            };
            // Library internals: end reveals that a controller has responded.
            replace(response, "end", (end) => (...args) => {
                // A handler can respond before it has returned its promise.
                queueMicrotask(() => void Promise.all(running).then(() => resolve()));
                return end.apply(response, args);
            });
            const fail = (error: Error) => {
                failBranch(response, error);
                reject(error);
            };
            const remaining = [...handlers];
            const run = (handler: RequestHandler<Params>): unknown =>
                runMiddleware(request, next, (bound) => handler(request, response, bound));
            const next = (error?: unknown): void => {
                const handler = remaining.shift();
                if (isError(error)) fail(error as Error);
                else if (error || !handler) fail(new UsageError(PASSED_ON));
                else running.push(new Promise((settle) => settle(run(handler))).catch(fail));
            };
            next();
            onClose(response, () => void limitIdleTimeOnceSettled());
        });
}

/**
 * Makes an Express route a branch of the caller's transaction.
 *
 * The handler returns a value to send as JSON, or responds through `tx.response`. Otherwise the body is empty. The
 * response is held until the branch is prepared. An error or a status of 400 or above rolls the branch back.
 *
 * @example
 * app.post("/accounts/:id", branch(assent, async (request, db) => {
 *   await db.query("INSERT INTO account VALUES ($1, 0)", [request.params.id]);
 *   return { balance: 0 };
 * }));
 */
export function branch<Db, Params = Record<string, string>>(
    assent: Assent<Db>,
    handler: (request: Request<Params>, db: Db, tx: Transaction<Db> & { response: Response }) => unknown,
    options?: BranchOptions,
): RequestHandler<Params> {
    async function serve(request: Request<Params>, response: Response): Promise<void> {
        const resetHeaders = markHeaders(response);
        const held = new HeldExchange(request, response);
        const work = async (tx: Transaction<Db>) => {
            const result = await handler(request, tx.db, { ...tx, response });
            if (result instanceof Error) throw result;
            if (isResponse(result))
                response.end(await unpack(result, response, (name, value) => response.header(name, value)));
            else if (!held.hasResponded && result !== undefined && result !== response) response.json(result);
            held.finishHandler();
        };
        try {
            await assent.branch(request, response, work, options).finally(() => held.release());
            held.send();
        } catch (error) {
            if (error instanceof TypeError && CONTROLLER_ERROR.test(error.message))
                throw new UsageError(error.message + CONTROLLER_REMEDY, { cause: error });
            if (response.headersSent) throw error;
            resetHeaders();
            if (!(error instanceof BranchRejectedError)) throw error;
            response.status(error.status).type(PROBLEM_JSON).send(problem(error));
        }
    }
    return (request, response, next) => {
        serve(request, response).catch((error: unknown) =>
            next(error || new Error("The handler failed without an error")),
        );
    };
}

/** Keeps a handler's response, and any error that it passes to `request.next`, from Express until the branch ends. */
class HeldExchange {
    /** Holds the arguments of `response.end`. */
    private readonly held: HeldResponse<unknown[]>;
    private readonly originalEnd: Method;
    private passedError: Error | undefined;
    private released = false;

    constructor(
        request: object,
        private readonly response: Response,
    ) {
        this.held = new HeldResponse(response, (name, value) => response.setHeader(name, value));
        // Library internals: end holds the response until the branch is prepared.
        this.originalEnd = replace(response, "end", () => (...args) => {
            this.held.hold(args);
            return response;
        });
        // Library internals: request.next.
        // Express's own methods, such as render() and format(), also report their errors here.
        replace(request, "next", (next) => (error) => {
            if (!isError(error)) return next(error);
            this.passedError ??= error instanceof Error ? error : Object.assign(new Error(messageOf(error)), error);
            failBranch(response, this.passedError);
            if (this.released) next(error);
        });
    }

    get hasResponded(): boolean {
        return Boolean(this.held.body) || this.response.headersSent;
    }

    /** Lets an error status or a passed error of the handler roll the branch back. */
    finishHandler(): void {
        this.held.keepErrorStatus();
        if (this.passedError) throw this.passedError;
    }

    /** Lets later responses and errors reach Express. */
    release(): void {
        this.released = true;
        Reflect.set(this.response, "end", this.originalEnd);
    }

    /** Sends the held response, or an empty one. */
    send(): void {
        this.originalEnd.apply(this.response, this.held.body ?? []);
    }
}
