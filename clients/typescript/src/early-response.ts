import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe } from "node:diagnostics_channel";
import { type ServerResponse, STATUS_CODES } from "node:http";
import { context } from "./context.js";
import { markHeaders, PROBLEM_JSON } from "./frameworks/failure.js";
import { replace } from "./intercept.js";
import type { Scope } from "./scope.js";

const ACCEPTED = 202;
const EARLY =
    "The callback of assent.transaction sent a success response before the commit. Respond after assent.transaction " +
    "returns, or in assent.outside() if the response does not depend on the outcome.";

/** The response to the current request. The reference is weak, because pooled connections inherit the context. */
const serving = new AsyncLocalStorage<WeakRef<ServerResponse>>();
subscribe("http.server.request.start", (message) =>
    serving.enterWith(new WeakRef((message as { response: ServerResponse }).response)),
);

/**
 * Keeps an initiator's callback from reporting success, to the request that began the transaction, before the commit.
 *
 * While the callback runs, such a response aborts the transaction and becomes an error. It cannot be held, because
 * the callback may wait for its delivery. A response that a hook has delayed beyond the callback waits for the outcome.
 */
export class EarlyResponse {
    /** The guards of each response by transaction ID. A request can begin many, but its methods are wrapped once. */
    private static readonly guards = new WeakMap<ServerResponse, Map<string | undefined, EarlyResponse>>();

    private state: "undecided" | "failed" | "replaced" = "undecided";
    private readonly held: (() => unknown)[] = [];
    private readonly resetHeaders: () => void;

    private constructor(
        private readonly scope: Scope,
        private readonly response: ServerResponse,
    ) {
        this.resetHeaders = markHeaders(response);
    }

    /** Guards the current request's response, unless there is none or it has started. */
    static guard(scope: Scope): EarlyResponse | undefined {
        const response = serving.getStore()?.deref();
        if (!response || response.headersSent) return undefined;
        const guard = new EarlyResponse(scope, response);
        (this.guards.get(response) ?? this.wrap(response)).set(scope.id, guard);
        return guard;
    }

    private static wrap(response: ServerResponse): Map<string | undefined, EarlyResponse> {
        const guards = new Map<string | undefined, EarlyResponse>();
        this.guards.set(response, guards);
        for (const name of ["writeHead", "flushHeaders", "write", "end"]) {
            replace(response, name, (original) => (...args) => {
                const send = () => original.apply(response, args);
                const status = name === "writeHead" ? Number(args[0]) : response.statusCode;
                if (!guards.get(context.getStore()?.id)?.intercept(status, send, args.at(-1))) return send();
                return name === "write" ? true : response;
            });
        }
        return guards;
    }

    committed(): void {
        EarlyResponse.guards.get(this.response)?.delete(this.scope.id);
        try {
            if (!this.response.headersSent) this.held.forEach((send) => send());
        } catch (error) {
            // An exception would tell the caller that the transaction has failed.
            this.response.destroy(error as Error);
        }
    }

    /** Records that the transaction has aborted, or that its outcome is unknown. */
    failed(): void {
        if (this.state !== "undecided") return;
        this.state = "failed";
        if (this.held.length > 0 && !this.response.headersSent) this.sendError();
    }

    /** Returns whether a call of one of the response's methods was held or dropped. */
    private intercept(status: number, send: () => unknown, callback: unknown): boolean {
        if (this.state !== "replaced") {
            if (this.response.headersSent || status >= 400 || status === ACCEPTED) return false;
            if (this.state === "undecided" && this.scope.state === "ended") {
                this.held.push(send);
                return true;
            }
            this.scope.misuse(EARLY);
            this.sendError();
        }
        if (typeof callback === "function") process.nextTick(callback);
        return true;
    }

    private sendError(): void {
        this.state = "replaced";
        this.resetHeaders();
        const body = JSON.stringify({ type: "about:blank", status: 500, detail: EARLY });
        // Express closes the connection when it receives an error after the response.
        const headers = { "content-type": PROBLEM_JSON, "content-length": body.length, connection: "close" };
        context.run(undefined, () => {
            this.response.writeHead(500, STATUS_CODES[500], headers);
            this.response.end(body);
        });
    }
}
