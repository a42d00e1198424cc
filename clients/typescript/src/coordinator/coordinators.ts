import { setTimeout as sleep } from "node:timers/promises";
import {
    type AbortReason,
    CoordinatorRefusedError,
    CoordinatorUnavailableError,
    messageOf,
    UsageError,
} from "../api/errors.js";
import { type AssentOptions, baseUrl } from "../api/options.js";
import type { Deadline } from "../support/deadline.js";

/** Longer than the 3 seconds for which a node holds a request during an election. */
const ATTEMPT_TIMEOUT = 4000;

/** A coordinator's response, which is a transaction, a branch or a problem. */
export interface Reply {
    status: number;
    /** The problem type without its prefix, or an empty string. */
    problem: string;
    /** Whether an earlier attempt of this request may have had an effect. */
    repeated: boolean;
    body: {
        id?: string;
        state?: string;
        outcome?: string | null;
        branches?: { participant: string; state: string }[];
        reason?: AbortReason | null;
        heuristics?: { resolved?: boolean }[];
        outcomes?: { outcome: string }[];
        keys?: { id: string; publicKey: string }[];
        type?: string;
        detail?: string;
        errors?: unknown;
    };
}

export function refusal(action: string, { status, problem, body }: Reply): CoordinatorRefusedError {
    const remedy = status === 401 || status === 403 ? "Check the secret option and its roles." : "";
    const detail = [body.detail, JSON.stringify(body.errors), remedy].filter(Boolean).join(" ");
    return new CoordinatorRefusedError(
        problem,
        `The coordinator refused to ${action} (${status} ${problem}): ${detail}`,
    );
}

/** A request that is safe to repeat. */
export interface Exchange<T> {
    method: string;
    path: string;
    headers?: Record<string, string>;
    body?: string | undefined;
    attemptTimeout?: number;
    /** Interprets a final response. If it throws, the request is repeated. */
    read(response: Response, text: string, repeated: boolean): T;
}

export type CoordinatorClient = Pick<Coordinators, "post">;

/** Sends requests to the cluster. It follows the leader only among the configured URLs, which receive the secret. */
export class Coordinators {
    private readonly urls: string[];
    private preferred = 0;
    private readonly secretSource: () => string | undefined | Promise<string>;

    constructor({ coordinators, secret }: AssentOptions<unknown>) {
        const urls = typeof coordinators === "string" ? coordinators.split(",") : coordinators;
        if (!urls?.length) throw new UsageError("coordinators is missing. Give the base URL of each coordinator.");
        this.urls = urls.map((url) => baseUrl("coordinators", url));
        this.secretSource = typeof secret === "function" ? secret : () => secret;
    }

    /** Posts to a path under `/v1/transactions`. */
    post(path: string, content: object, deadline: Deadline, key?: string): Promise<Reply> {
        return this.json(`/v1/transactions${path}`, content, deadline, key);
    }

    /** Sends a request of the REST API, which is a GET if it has no content. */
    async json(path: string, content: object | undefined, deadline: Deadline, key?: string): Promise<Reply> {
        const headers = { "content-type": "application/json", ...(key && { "idempotency-key": key }) };
        const method = content ? "POST" : "GET";
        return this.send({ method, path, headers, body: JSON.stringify(content), read: parseReply }, deadline);
    }

    /** Retries a request until a response is final or the deadline passes. */
    async send<T>(exchange: Exchange<T>, deadline: Deadline): Promise<T> {
        const { method, path, body, attemptTimeout = ATTEMPT_TIMEOUT } = exchange;
        const failures = new Map<string, string>();
        let repeated = false;
        let index = this.preferred;
        for (let attempt = 1; deadline.left > 0; attempt++) {
            const url = this.urls[index]!;
            const secret = await this.secret(deadline);
            const headers = { ...exchange.headers, ...(secret && { authorization: `Bearer ${secret}` }) };
            let pause = Math.min(1000, 50 * attempt);
            try {
                const signal = AbortSignal.timeout(Math.min(attemptTimeout, deadline.left));
                const response = await fetch(url + path, { method, headers, body, signal, redirect: "manual" });
                const { status } = response;
                const text = await response.text();
                if (![202, 408, 429].includes(status) && (status < 500 || status === 501)) {
                    const reply = exchange.read(response, text, repeated);
                    const leader = this.urls.indexOf(response.headers.get("assent-leader") ?? "");
                    this.preferred = leader < 0 || failures.has(this.urls[leader]!) ? index : leader;
                    return reply;
                }
                repeated ||= status !== 429;
                pause = Number(response.headers.get("retry-after")) * 1000 || pause;
                failures.set(url, `status ${status} ${text.slice(0, 300)}`);
            } catch (error) {
                repeated ||= (error as { cause?: { code?: string } }).cause?.code !== "ECONNREFUSED";
                if (deadline.left > 1 || !failures.has(url)) failures.set(url, messageOf(error));
            }
            this.preferred = index = (index + 1) % this.urls.length;
            if (attempt % this.urls.length === 0) await sleep(Math.min(pause, deadline.left));
        }
        const detail = [...failures].map(([url, failure]) => ` ${url}: ${failure}.`).join("");
        const remedy =
            "Check that the coordinators are running, that the option coordinators has their URLs, " +
            "and for https that NODE_EXTRA_CA_CERTS includes their CA.";
        throw new CoordinatorUnavailableError(`No coordinator completed the request in time.${detail} ${remedy}`);
    }

    async secret(deadline: Deadline): Promise<string | undefined> {
        const late = () => new CoordinatorUnavailableError("The secret function did not return in time.");
        const secret = (await deadline.race(this.secretSource(), late))?.trim();
        if (secret && /[^ -~]/.test(secret)) throw new UsageError("secret must consist of printable ASCII characters.");
        return secret;
    }
}

export function parseReply({ status, ok, headers }: Response, text: string, repeated: boolean): Reply {
    const json = ok || headers.get("content-type")?.includes("json");
    const body = (json ? JSON.parse(text) : { detail: "The URL may not be that of a coordinator." }) as Reply["body"];
    return { status, body, repeated, problem: body.type?.replace("urn:assent:problem:", "") ?? "" };
}
