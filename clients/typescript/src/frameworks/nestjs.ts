import {
    type CallHandler,
    type ExecutionContext,
    HttpException,
    Inject,
    Injectable,
    type NestInterceptor,
    UseInterceptors,
} from "@nestjs/common";
import type { IncomingMessage, OutgoingHttpHeader, ServerResponse } from "node:http";
import { lastValueFrom, type Observable, of } from "rxjs";
import { BranchRejectedError } from "../api/errors.js";
import type { BranchOptions } from "../api/options.js";
import { Assent, serviceOf } from "../assent.js";
import { problem, PROBLEM_JSON } from "../http/problems.js";
import type { Method } from "../support/intercept.js";
import { forceProblem } from "../transaction/failed-response.js";
import { failBranch } from "../transaction/participant.js";
import { type HeaderStore, markHeaders } from "./failure.js";
import { HeldResponse } from "./held-response.js";
import { buffer, isResponse } from "./web-response.js";

export { endpoints, sagas } from "./node-http.js";

/** A response of Express, or a reply of Fastify. */
interface Reply extends HeaderStore {
    statusCode: number;
    raw?: ServerResponse;
    header(name: string, value: OutgoingHttpHeader): unknown;
}

/**
 * Makes a route, or each route of a controller, a branch of the caller's transaction.
 *
 * The controller's module needs a provider for the class `Assent`. The route's pipes and handler run in the branch. An
 * exception or a status of 400 or above rolls the branch back.
 *
 * @example
 * ```ts
 * @Post(":id")
 * @Branch()
 * async open(@Param("id") id: string) {
 *   await this.assent.db.query("INSERT INTO account VALUES ($1, 0)", [id]);
 * }
 * ```
 */
export function Branch(options?: BranchOptions): MethodDecorator & ClassDecorator {
    class BranchInterceptor implements NestInterceptor {
        constructor(private readonly assent: Assent<unknown>) {}

        async intercept(context: ExecutionContext, next: CallHandler): Promise<Observable<unknown>> {
            return of(await serve(this.assent, context, next, options));
        }

        /** Nest calls this before it closes the server. It then ends the process without the event "exit". */
        beforeApplicationShutdown(): Promise<void> {
            return this.assent.close();
        }

        /** Reopens the instance, because it can outlive the application, as it does in tests. */
        onApplicationShutdown(): void {
            serviceOf(this.assent).closed = false;
        }
    }
    // These calls are the decorators @Inject(Assent) on the constructor's parameter, and @Injectable() on the class.
    Inject(Assent)(BranchInterceptor, undefined, 0);
    Injectable()(BranchInterceptor);
    // Nest prints this name if the module has no provider for Assent.
    Object.defineProperty(BranchInterceptor, "name", { value: "@Branch() interceptor" });
    return UseInterceptors(BranchInterceptor);
}

async function serve(
    assent: Assent<unknown>,
    context: ExecutionContext,
    next: CallHandler,
    options: BranchOptions | undefined,
): Promise<unknown> {
    const request = context.switchToHttp().getRequest<IncomingMessage & { raw?: IncomingMessage }>();
    const reply = context.switchToHttp().getResponse<Reply>();
    const response = reply.raw ?? (reply as unknown as ServerResponse);
    const resetHeaders = markHeaders(reply);
    const { held, release } = hold(reply, response);
    const handle = async () => {
        const result: unknown = await lastValueFrom(next.handle(), { defaultValue: undefined });
        if (result instanceof Error) throw result;
        held.keepErrorStatus();
        if (isResponse(result)) {
            if (reply.statusCode < 400) reply.statusCode = result.status;
            return buffer(result);
        }
        // Awaiting a reply of Fastify would wait for the response.
        return result === reply ? undefined : result;
    };
    try {
        const result = await assent.branch(request.raw ?? request, response, handle, options);
        const send = release();
        if (held.body) send.apply(reply, held.body);
        return result;
    } catch (error) {
        release();
        if (response.headersSent) {
            // Fastify would try to send an error response as long as this one is open.
            response.end();
            throw error;
        }
        resetHeaders();
        if (!(error instanceof BranchRejectedError)) throw error;
        // This must follow release(), which would undo its replacement of `end`.
        forceProblem(response, error);
        reply.header("content-type", PROBLEM_JSON);
        throw new HttpException(JSON.parse(problem(error)) as object, error.status, { cause: error });
    }
}

/** Holds the response of a handler that uses `@Res()`. `release` ends this, and returns the method that sends. */
function hold(reply: Reply, response: ServerResponse): { held: HeldResponse<unknown[]>; release: () => Method } {
    const held = new HeldResponse<unknown[]>(reply, (name, value) => reply.header(name, value));
    const isFastify = Boolean(reply.raw);
    const name = isFastify ? "send" : "end";
    const { [name]: send, then } = reply as unknown as Record<string, Method>;
    const holding: Method = (...args) => {
        if (args[0] instanceof Error) failBranch(response, args[0]);
        else held.hold(args);
        return reply;
    };
    // Library internals: end or send holds the response of a handler with @Res().
    // A reply of Fastify is a thenable that waits for the response, so a handler that returns it would never end.
    Object.assign(reply, { [name]: holding, then: undefined });
    return {
        held,
        release() {
            Object.assign(reply, { [name]: send, then });
            return send!;
        },
    };
}
