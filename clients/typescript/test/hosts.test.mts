// Tests which hosts receive a transaction or saga. Names are answered by the stub of useLocalTransactions, and the two
// real servers differ only in their ports.
import assert from "node:assert/strict";
import type { IncomingHttpHeaders } from "node:http";
import { after, beforeEach, describe, it } from "node:test";
import { Assent, UsageError } from "@assent/client";
import { useLocalTransactions } from "@assent/client/testing";
import axios from "axios";
import { coordinator, ignore, POST, serve } from "./support.mjs";

const contextOf = (headers: IncomingHttpHeaders) =>
    Object.fromEntries(Object.entries(headers).filter(([name]) => /^(?:assent-|long-running-action)/.test(name)));

let received: object[] = [];
beforeEach(() => void (received = []));
const stranger = await serve(({ headers, url }, response) => {
    received.push(contextOf(headers));
    response.writeHead(url === "/moved" ? 307 : 503, { location: "/" }).end();
});
const service = await serve((_, response) => response.writeHead(307, { location: stranger.url }).end());
after(() => [stranger, service].forEach(({ close }) => close()));

function stubbed(propagationHosts?: string | string[], respond = () => new Response()) {
    const assent = new Assent({ coordinators: coordinator, propagationHosts });
    const requests: Request[] = [];
    useLocalTransactions(assent, { fetch: (request) => (requests.push(request), respond()) });
    return { assent, requests };
}

describe("An entry of propagationHosts", () => {
    const cases: [entry: string, matches: string[], others: string[]][] = [
        ["*", ["a.test", "[::2]:1", "10.0.0.1"], []],
        ["Stock, wallet", ["stock:81", "STOCK.", "wallet"], ["stock.test", "127.0.0.1"]],
        ["stock:80", ["stock"], ["stock:81"]],
        ["*.bank.test", ["a.bank.test", "a.b.bank.test"], ["bank.test", "a.bank.test.other.test", "a.bankxtest"]],
        ["bank-*", ["bank-a"], ["bank-a.other.test"]],
        ["10.1.*", ["10.1.2.3"], ["10.1.other.test", "10.10.0.1"]],
        ["10.1.0.9/16:81", ["10.1.2.3:81", "[::ffff:10.1.2.3]:81"], ["10.1.2.3", "10.2.0.1:81"]],
        ["127.0.0.1", ["127.0.0.1"], ["localhost"]],
        ["::/0", ["[fd00::1]"], ["10.0.0.1"]],
        ["[fd00::/8]:81,[0::2]", ["[fd00::1]:81", "[::2]"], ["[fd00::1]"]],
    ];
    for (const [entry, matches, others] of cases) {
        it(`"${entry}" selects only its hosts`, async () => {
            const { assent, requests } = stubbed(entry);
            const hosts = [...matches, ...others];
            await assent.transaction(async (tx) => {
                for (const host of hosts) await tx.fetch(`http://${host}/`);
            });
            assert.deepEqual(
                hosts.filter((_, index) => requests[index]!.headers.has("assent-transaction")),
                matches,
            );
        });
    }

    it("is refused without being quoted if it is invalid", () => {
        for (const entry of ["http://shop:pw@stock", "stock/api", "10.0.0.0/33", "stock:70000", "a b", "[stock]"])
            assert.throws(() => stubbed(["wallet", entry]), /: Entry 2 of propagationHosts is invalid\. Use host/);
    });
});

describe("Without propagationHosts", () => {
    it("loopback takes part", async () => {
        const { assent, requests } = stubbed("");
        for (const host of ["127.9.0.1", "[::1]:81", "localhost"])
            await assent.transaction((tx) => tx.fetch(`http://${host}/`));
        assert.ok(requests.every(({ headers }) => headers.has("assent-transaction")));
    });

    it("another call is not sent, and fails its transaction or saga even if its error is caught", async () => {
        const { assent, requests } = stubbed();
        const call = () => assert.rejects(assent.fetch("http://rates.test/", { optional: true }), UsageError);
        await assert.rejects(assent.transaction(call), /rates\.test was not sent.*propagationHosts/);
        await assert.rejects(assent.saga(call), /rates\.test was not sent.*propagationHosts/);
        assert.equal(requests.length, 0);
    });

    it("a call outside transactions and sagas is unchanged", async () => {
        const { assent, requests } = stubbed();
        await assent.fetch("http://rates.test/");
        await assent.transaction(() => assent.outside(() => assent.fetch("http://rates.test/")));
        assert.deepEqual(
            requests.map(({ headers }) => [...headers]),
            [[], []],
        );
    });
});

describe("An unlisted host", { timeout: 120_000 }, () => {
    const assent = new Assent({ coordinators: coordinator, propagationHosts: [new URL(service.url).host] });

    it("receives only a mark, also after its own redirect, and cannot affect the outcome", async () => {
        const headers = { "assent-transaction": "copied", "long-running-action": "copied" };
        await assent.transaction((tx) => tx.fetch(`${stranger.url}/moved`, { ...POST, headers }));
        await assent.saga((saga) => saga.fetch(stranger.url, { ...POST, headers }));
        await assent.saga(() => assent.fetch(new Request(stranger.url)));
        const mark = { "assent-unpropagated": "?1" };
        assert.deepEqual(received, [mark, mark, { "assent-call": "unpropagated" }, {}]);
    });

    it("receives nothing through the redirect of a listed host", async () => {
        const http = axios.create({ adapter: "fetch", env: { fetch: assent.fetch } });
        for (const call of [() => assent.fetch(service.url, { redirect: "follow" }), () => http.get(service.url)]) {
            await assent.transaction<unknown>(call).catch(ignore);
            await assent.saga<unknown>(call).catch(ignore);
        }
        assert.deepEqual(received, []);
    });

    it("receives no call for which it is named as the holder", async () => {
        const problem = { type: "urn:assent:problem:branch-elsewhere", instanceUrl: stranger.url };
        const stock = await serve(({ method }, response) => {
            if (method === "GET")
                response.setHeader("assent-branch", `"stock";endpoint="${stranger.url}/held";token="t";calls=1`).end();
            else response.writeHead(409, { "content-type": "application/problem+json" }).end(JSON.stringify(problem));
        });
        const caller = new Assent({ coordinators: coordinator, propagationHosts: new URL(stock.url).host });
        useLocalTransactions(caller);
        const calls = caller.transaction((tx) => tx.fetch(stock.url).then(() => tx.fetch(stock.url, POST)));
        await assert.rejects(calls.finally(stock.close), /Add 127\.0\.0\.1:\d+ to propagationHosts/);
        assert.deepEqual(received, []);
    });
});
