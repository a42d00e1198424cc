import { setTimeout as sleep } from "node:timers/promises";
import {
    type AbortReason,
    CoordinatorRefusedError,
    CoordinatorUnavailableError,
    messageOf,
    UsageError,
} from "../api/errors.js";
import { type AssentOptions, baseUrl } from "../api/options.js";
import { Deadline } from "../support/deadline.js";
import { type ClusterView, NodeWatch } from "./node-watch.js";

/** Longer than the 3 seconds for which a node holds a request during an election. */
const ATTEMPT_TIMEOUT = 4000;
const PROBE_TIMEOUT = 2000;
const PROBLEM_TYPE = /^(?:urn:assent:problem:|about:blank$)/;
/** A successful response of the REST API has one of these. */
const RESULT_FIELDS = ["state", "outcome", "outcomes", "keys"];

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
        branches?: { participant: string; state: string; vote?: string | null }[];
        reason?: AbortReason | null;
        heuristics?: { branch?: string; resolved?: boolean }[];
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
    /** What the request begins. It then has nothing to lose, so a gateway's 401 or 403 also ends it. */
    begins?: string | undefined;
    /** Interprets a final response. It returns nothing for a proxy's, and the request is then repeated. */
    read(response: Response, text: string, repeated: boolean): T | undefined;
}

export type CoordinatorClient = Pick<Coordinators, "get" | "post">;

/** Sends requests to the cluster. It follows the leader only among the configured URLs, which receive the secret. */
export class Coordinators {
    private readonly urls: string[];
    private readonly watches = new Map<string, NodeWatch>();
    private preferred = 0;
    private readonly secretSource: () => string | undefined | Promise<string>;

    constructor({ coordinators, secret }: AssentOptions<unknown>) {
        const urls = typeof coordinators === "string" ? coordinators.split(",") : coordinators;
        if (!urls?.length) throw new UsageError("coordinators is missing. Give the base URL of each coordinator.");
        this.urls = urls.map((url) => baseUrl("coordinators", url));
        this.secretSource = typeof secret === "function" ? secret : () => secret;
        for (const url of this.urls) {
            const others = this.urls.filter((other) => other !== url);
            this.watches.set(url, new NodeWatch(url, others, (node) => this.probe(node)));
        }
    }

    /** Reads a transaction. */
    get(id: string, deadline: Deadline): Promise<Reply> {
        return this.json(`/v1/transactions/${id}`, undefined, deadline);
    }

    /** Posts to a path under `/v1/transactions`. */
    post(path: string, content: object, deadline: Deadline, key?: string): Promise<Reply> {
        return this.json(`/v1/transactions${path}`, content, deadline, key);
    }

    /** Sends a request of the REST API, which is a GET if it has no content. */
    async json(path: string, content: object | undefined, deadline: Deadline, key?: string): Promise<Reply> {
        const headers = { "content-type": "application/json", ...(key && { "idempotency-key": key }) };
        const method = content ? "POST" : "GET";
        const begins = path === "/v1/transactions" ? "a transaction" : undefined;
        return this.send({ method, path, headers, body: JSON.stringify(content), begins, read: parseReply }, deadline);
    }

    /** Retries a request until a response is final or the deadline passes. */
    async send<T>(exchange: Exchange<T>, deadline: Deadline): Promise<T> {
        const { method, path, body, begins, attemptTimeout = ATTEMPT_TIMEOUT } = exchange;
        const failures = new Map<string, string>();
        let repeated = false;
        let index = this.preferred;
        for (let attempt = 1; deadline.left > 0; attempt++) {
            const url = this.urls[index]!;
            const headers = { ...exchange.headers, ...(await this.authorization(deadline)) };
            let pause = Math.min(1000, 50 * attempt);
            try {
                const timeout = Math.min(attemptTimeout, deadline.left);
                const [response, text] = await this.watches
                    .get(url)!
                    .during(timeout, (signal) => this.receive(url, path, { method, headers, body, signal }));
                const { status } = response;
                const isFinal = ![202, 408, 429].includes(status) && (status < 500 || status === 501);
                const reply = isFinal ? exchange.read(response, text, repeated) : undefined;
                if (reply) {
                    const leader = this.urls.indexOf(response.headers.get("assent-leader") ?? "");
                    this.preferred = leader < 0 || failures.has(this.urls[leader]!) ? index : leader;
                    return reply;
                }
                if (begins && (status === 401 || status === 403))
                    throw refusal(`begin ${begins}`, { status, problem: "", repeated, body: {} });
                repeated ||= status !== 429;
                const problem = response.ok ? undefined : parseReply(response, text, repeated);
                if (problem) pause = Number(response.headers.get("retry-after")) * 1000 || pause;
                failures.set(url, describe(status, problem));
            } catch (error) {
                if (error instanceof CoordinatorRefusedError) throw error;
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

    private async receive(url: string, path: string, request: RequestInit): Promise<[Response, string]> {
        const response = await fetch(url + path, { ...request, redirect: "manual" });
        this.watches.get(url)!.restartSilence();
        return [response, await response.text()];
    }

    /** Requests a node's own view of the cluster, for which that node asks no other. */
    private async probe(url: string): Promise<ClusterView | undefined> {
        const headers = { "assent-forwarded": "1", ...(await this.authorization(new Deadline(PROBE_TIMEOUT))) };
        const [{ ok }, text] = await this.receive(url, "/v1/cluster", {
            headers,
            signal: AbortSignal.timeout(PROBE_TIMEOUT),
        });
        const view = parseObject(text);
        return ok && "nodes" in view && "groups" in view ? (view as ClusterView) : undefined;
    }

    private async authorization(deadline: Deadline): Promise<Record<string, string>> {
        const secret = await this.secret(deadline);
        return secret ? { authorization: `Bearer ${secret}` } : {};
    }

    async secret(deadline: Deadline): Promise<string | undefined> {
        const late = () => new CoordinatorUnavailableError("The secret function did not return in time.");
        const secret = (await deadline.race(this.secretSource(), late))?.trim();
        if (secret && /[^ -~]/.test(secret)) throw new UsageError("secret must consist of printable ASCII characters.");
        return secret;
    }
}

/** Returns a result or a problem of the REST API, or nothing if the response is not a coordinator's. */
export function parseReply({ status, ok }: Response, text: string, repeated: boolean): Reply | undefined {
    const body = parseObject(text);
    const type = String(body.type);
    if (ok) return RESULT_FIELDS.some((field) => field in body) ? { status, body, repeated, problem: "" } : undefined;
    if (status < 400 || !PROBLEM_TYPE.test(type)) return undefined;
    return { status, body, repeated, problem: type.replace("urn:assent:problem:", "") };
}

function parseObject(text: string): Reply["body"] {
    try {
        return Object(JSON.parse(text)) as Reply["body"];
    } catch {
        return {};
    }
}

/** Quotes no other server's page, which can repeat the request with its secret. */
function describe(status: number, problem: Reply | undefined): string {
    if (problem) return `status ${status} ${problem.problem} ${String(problem.body.detail).slice(0, 300)}`;
    return status === 202 ? "status 202, no outcome yet" : `status ${status} from a proxy or another server`;
}
