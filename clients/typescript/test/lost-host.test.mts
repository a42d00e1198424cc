// Tests that requests leave a coordinator whose host is lost, and stay with one that is only slow. Two nodes report
// views of their own, and pass all other requests to the real coordinator. The client tries n1 first.
import assert from "node:assert/strict";
import type { IncomingMessage, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { describe, it, type TestContext } from "node:test";
import { Assent } from "@assent/client";
import { coordinator, serve, signal } from "./support.mjs";

const FORWARDED = /^(?:content-type|idempotency-key|assent-.*)$/;

class Node {
    readonly requests: string[] = [];
    url = "";
    /** Responses wait for these. */
    beforeResponse: Promise<void> | undefined;
    beforeView: Promise<void> | undefined;
    private probes = 0;
    private probed = signal();

    constructor(readonly id: string) {}

    /** Returns the function that resumes the node. */
    freeze(): () => void {
        const { promise, resolve } = signal();
        this.beforeResponse = this.beforeView = promise;
        return resolve;
    }

    async awaitProbes(count: number): Promise<void> {
        while (this.probes < count) await (this.probed = signal()).promise;
    }

    async handle(request: IncomingMessage, response: ServerResponse, view: () => object): Promise<void> {
        if (request.url === "/v1/cluster" && request.headers["assent-forwarded"]) {
            this.probes++;
            this.probed.resolve();
            await this.beforeView;
            response.end(JSON.stringify(view()));
            return;
        }
        this.requests.push(request.url!.replace(/\?.*/, "").split("/").at(-1)!);
        const body = (await text(request)) || null;
        await this.beforeResponse;
        const headers = Object.entries(request.headers).filter(([name]) => FORWARDED.test(name)) as [string, string][];
        const reply = await fetch(coordinator + request.url, { method: request.method!, headers, body });
        response
            .writeHead(reply.status, { "content-type": reply.headers.get("content-type")! })
            .end(await reply.text());
    }
}

/**
 * @param leaders the leader of each group, or null during its election
 * @param aliases whether the cluster lists the nodes under other URLs than the client
 */
async function startCluster(t: TestContext, leaders: (string | null)[], aliases = false) {
    // The timeouts of requests never expire.
    const realSetTimeout = setTimeout;
    t.mock.method(globalThis, "setTimeout", (run: () => void, delay: number, ...rest: []) =>
        realSetTimeout(run, delay >= 3000 ? 600_000 : delay, ...rest).unref(),
    );
    const nodes = [new Node("n1"), new Node("n2")] as const;
    for (const node of nodes) {
        const view = () => ({
            nodes: nodes.map(({ id, url }) => ({
                id,
                url: aliases ? `${url}/internal` : url,
                state: id === node.id ? "UP" : "UNKNOWN",
            })),
            groups: leaders.map((leader, id) => ({ id, leader })),
        });
        const { url, close } = await serve((request, response) => void node.handle(request, response, view));
        node.url = url;
        t.after(close);
    }
    const assent = new Assent({ name: "shop", coordinators: nodes.map(({ url }) => url) });
    return { first: nodes[0], second: nodes[1], assent };
}

describe("a silent coordinator", { timeout: 120_000 }, () => {
    for (const aliases of [false, true]) {
        it(`is left once another node leads all groups${aliases ? ", also under another URL" : ""}`, async (t) => {
            const { first, second, assent } = await startCluster(t, ["n2", "n2"], aliases);
            first.freeze();
            await assent.transaction(() => {});
            assert.deepEqual(second.requests, ["transactions", "commit"]);
        });
    }

    it("is left by a commit that waits during the election", async (t) => {
        const leaders: (string | null)[] = ["n1"];
        const { first, second, assent } = await startCluster(t, leaders);
        const committed = assent.transaction(() => void first.freeze());
        await second.awaitProbes(1);
        leaders[0] = "n2";
        await committed;
        assert.deepEqual(second.requests, ["commit"]);
    });

    it("is left by a saga", async (t) => {
        const leaders = ["n1"];
        const { first, second, assent } = await startCluster(t, leaders);
        await assent.saga(() => {
            first.freeze();
            leaders[0] = "n2";
        });
        assert.deepEqual(second.requests, ["close"]);
    });

    const awaited: [string, (string | null)[], boolean][] = [
        ["it leads one of the groups", ["n2", "n1"], false],
        ["it leads under another URL", ["n1"], true],
        ["a group has no leader", ["n2", null], false],
    ];
    for (const [condition, leaders, aliases] of awaited) {
        it(`keeps its request while ${condition}`, async (t) => {
            const { first, second, assent } = await startCluster(t, leaders, aliases);
            const resume = first.freeze();
            const committed = assent.transaction(() => {});
            await second.awaitProbes(2);
            resume();
            await committed;
            assert.deepEqual([first.requests, second.requests], [["transactions", "commit"], []]);
        });
    }

    it("keeps its request as a follower that responds to its probes", async (t) => {
        const { first, second, assent } = await startCluster(t, ["n2"]);
        const resume = first.freeze();
        first.beforeView = undefined;
        // However slow the machine is, the follower's response precedes the leader's view.
        second.beforeView = signal().promise;
        const committed = assent.transaction(() => {});
        await first.awaitProbes(3);
        resume();
        await committed;
        assert.deepEqual([first.requests, second.requests], [["transactions", "commit"], []]);
    });
});
