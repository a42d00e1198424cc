import { addressesIn, originOf } from "../scope/branches.js";
import type { Scope } from "../scope/scope.js";
import type { PropagationHosts } from "./hosts.js";
import type { Problem } from "./problems.js";
import { readUpTo } from "./responses.js";

const MAX_RESENDS = 8;
const MAX_BODY = 8 * 1024 * 1024;

/** Repeats a call that an instance has rejected without running it, because another one holds the branch. */
export class Resender {
    /** The request's body, `null` if it has none, or `undefined` if it cannot be repeated. */
    private readonly body: Promise<Buffer | undefined> | string | null;
    private remaining = MAX_RESENDS;
    /** Starts the explanation of a failure, if the call could not go to its holder. */
    remedy = "";

    /** Create it before the request is sent, which consumes the body. */
    constructor(
        private readonly scope: Scope,
        private readonly hosts: PropagationHosts,
        private readonly original: Request,
        private readonly init: RequestInit,
    ) {
        if (typeof init.body === "string") this.body = init.body;
        else this.body = original.body && readUpTo(original.clone().body!, MAX_BODY).catch(() => undefined);
    }

    /** Returns the request to send after `branch-elsewhere`, or nothing if the call has failed. */
    async next(problem: Problem): Promise<Request | undefined> {
        const body = await this.scope.inTime(Promise.resolve(this.body));
        if (body === undefined || this.remaining-- === 0) return undefined;
        const { method, url } = this.original;
        const headers = new Headers(this.original.headers);
        const direct = this.urlAtHolder(problem);
        if (direct) {
            this.remaining = 0;
            headers.delete("host");
        }
        return new Request(direct ?? url, { ...this.init, method, headers, body, redirect: "manual" });
    }

    /** Only the listed origin of a known branch receives the call, which can have credentials. */
    private urlAtHolder({ instanceUrl, instance }: Problem): string | undefined {
        const { branches, propagation } = this.scope;
        const { protocol, pathname, search } = new URL(this.original.url);
        const origin = originOf(String(instanceUrl));
        const known = [...addressesIn(branches.live(propagation.branches)).values()];
        if (!origin || !known.some(({ endpoint }) => originOf(endpoint) === origin)) return undefined;
        if (!origin.startsWith("https:") && !origin.startsWith(protocol)) return undefined;
        const holder = new URL(origin);
        if (!this.hosts.includes(holder)) {
            this.remedy = `Add ${holder.host} to propagationHosts. `;
            return undefined;
        }
        // A gateway may have removed a prefix.
        const shortened = typeof instance === "string" && instance.startsWith("/") && pathname.endsWith(instance);
        return origin + (shortened ? instance : pathname) + search;
    }
}
