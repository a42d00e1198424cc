import { setTimeout as sleep } from "node:timers/promises";
import { detached } from "../support/context.js";

/** The interval of the probes. */
const INTERVAL = 200;

/** The parts of a node's own view of the cluster that show who leads. */
export interface ClusterView {
    nodes: { id: string; url: string; state: string }[];
    groups: { id: number; leader?: string | null }[];
}

/**
 * Detects the loss of one coordinator's host, which neither responds to requests nor refuses them.
 *
 * A silence lasts while requests wait for the node and no response arrives. After one interval of silence, the watch
 * probes the node, and after each further one also the other nodes. It aborts the requests if the node is still silent
 * when their views show that other nodes lead all groups. A slow node responds to its probe, and a stalled leader is
 * still named in the views, so their requests keep waiting.
 */
export class NodeWatch {
    private readonly waiting = new Set<AbortController>();
    /** The nodes with a probe in flight. */
    private readonly probed = new Set<string>();
    /** The views that have arrived during the current silence. */
    private readonly views = new Map<string, ClusterView>();
    /** The start of the current silence, which also identifies it. */
    private silentSince = 0;
    private watching = false;

    /** @param requestView probes a node. It must report each response to that node's watch. */
    constructor(
        private readonly url: string,
        private readonly others: readonly string[],
        private readonly requestView: (url: string) => Promise<ClusterView | undefined>,
    ) {}

    /** Runs a request to the node. Its signal aborts at the timeout, or when the node is lost. */
    async during<T>(timeout: number, request: (signal: AbortSignal) => Promise<T>): Promise<T> {
        const controller = new AbortController();
        const timer = setTimeout(() => controller.abort(new Error("No response before the timeout")), timeout);
        if (this.waiting.size === 0) this.restartSilence();
        this.waiting.add(controller);
        if (!this.watching && this.others.length > 0) void detached(() => this.watch());
        try {
            return await request(controller.signal);
        } finally {
            clearTimeout(timer);
            this.waiting.delete(controller);
        }
    }

    /** Ends the current silence. Any response of the node does that, whatever its status. */
    restartSilence(): void {
        this.silentSince = performance.now();
        this.views.clear();
    }

    private isSilent(since: number): boolean {
        return this.waiting.size > 0 && this.silentSince === since;
    }

    private async watch(): Promise<void> {
        this.watching = true;
        while (this.waiting.size > 0) {
            const since = this.silentSince;
            await sleep(Math.max(0, since + INTERVAL - performance.now()), undefined, { ref: false });
            if (!this.isSilent(since)) continue;
            void this.probe(this.url, since);
            await sleep(INTERVAL, undefined, { ref: false });
            for (const other of this.others) void this.probe(other, since);
        }
        this.watching = false;
    }

    private async probe(target: string, since: number): Promise<void> {
        if (!this.isSilent(since) || this.probed.has(target)) return;
        this.probed.add(target);
        try {
            const view = await this.requestView(target);
            if (!view || !this.isSilent(since)) return;
            this.views.set(target, view);
            if (!othersLeadAllGroups(this.url, [...this.views.values()])) return;
            this.restartSilence();
            for (const request of this.waiting)
                request.abort(new Error("The node does not respond and leads no group"));
        } catch {
            // A failed probe proves nothing.
        } finally {
            this.probed.delete(target);
        }
    }
}

/** If the cluster lists the silent node under another URL, it can be any node whose view is missing. */
function othersLeadAllGroups(silent: string, views: ClusterView[]): boolean {
    const nodes = views.flatMap((view) => view.nodes);
    const groups = views.flatMap((view) => view.groups);
    const responding = new Set(nodes.filter(({ state }) => state === "UP").map(({ id }) => id));
    const listed = nodes.filter(({ url }) => url.replace(/\/+$/, "") === silent);
    const suspects = new Set(
        (listed.length > 0 ? listed : nodes.filter(({ id }) => !responding.has(id))).map(({ id }) => id),
    );
    const ledByOther = new Set(groups.filter(({ leader }) => leader && !suspects.has(leader)).map(({ id }) => id));
    return suspects.size > 0 && groups.length > 0 && groups.every(({ id }) => ledByOther.has(id));
}
