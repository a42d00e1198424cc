// Tests a proxy that responds in place of a real coordinator, with a page that repeats the request's secret.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { after, describe, it, type TestContext } from "node:test";
import { inspect } from "node:util";
import { Assent, OutcomeUnknownError, TransactionAbortedError, UsageError } from "@assent/client";
import { branch, endpoints } from "@assent/client/express";
import { postgres } from "@assent/client/pg";
import express from "express";
import pg from "pg";
import { coordinator, ignore, insert, POST, serve, Site } from "./support.mjs";

const SECRET = "open-sesame";
const JSON_TYPE = { "content-type": "application/json" };
const FORWARDED = /^(?:content-type|link|assent-.*|narayana-.*)$/;

const site = await Site.open("BETA");
const pool = new pg.Pool({ connectionString: site.url });
const initiator = new Assent({ coordinators: coordinator });
after(() => Promise.all([pool.end(), site.close()]));

type Page = (response: ServerResponse, echo: string) => unknown;

const pages: Record<string, Page> = {
    "HTML with 200": (response, echo) => response.end(`<p>${echo}</p>`),
    "JSON with 200": (response, echo) => response.writeHead(200, JSON_TYPE).end(JSON.stringify({ message: echo })),
    "a redirect": (response, echo) => response.writeHead(302).end(`http://login.test/?${echo}`),
    "text with 404": (response, echo) => response.writeHead(404).end(`404 page not found: ${echo}`),
    "JSON with 409": (response, detail) =>
        response.writeHead(409, JSON_TYPE).end(JSON.stringify({ type: "gateway", detail })),
    "text with 501": (response, echo) => response.writeHead(501).end(echo),
    "503 with a long Retry-After": (response, echo) => response.writeHead(503, { "retry-after": "3600" }).end(echo),
};

async function forward(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const headers = Object.entries(request.headers).filter(([name]) => FORWARDED.test(name)) as [string, string][];
    const reply = await fetch(coordinator + request.url, {
        method: request.method!,
        headers,
        body: (await text(request)) || null,
    });
    response.writeHead(reply.status, { "content-type": reply.headers.get("content-type")! }).end(await reply.text());
}

/** Starts a service whose requests to the coordinator receive the page if `fails` accepts their path. */
async function startBehind(t: TestContext, page: Page, fails: (path: string) => boolean) {
    const proxy = await serve((request, response) =>
        fails(request.url!) ? page(response, request.headers.authorization!) : forward(request, response),
    );
    const app = express();
    const { url, close } = await serve(app);
    t.after(() => [proxy.close(), close()]);
    const participant = { ...site.participant, url };
    const assent = new Assent({ coordinators: proxy.url, secret: SECRET, participant, database: postgres(pool) });
    app.use(endpoints(assent)).post(
        "/",
        branch(assent, (_, db, { id }) => db.query(insert(id)).then(ignore)),
    );
    return { assent, url };
}

/** Accepts each path once, unless it is spared. */
function firstOfEach(...spared: string[]): (path: string) => boolean {
    const seen = new Set(spared);
    return (path) => !seen.has(path) && Boolean(seen.add(path));
}

async function commitInBothRoles({ assent, url }: Awaited<ReturnType<typeof startBehind>>): Promise<void> {
    await site.assertPresent(await assent.transaction(({ db, id }) => db.query(insert(id)).then(() => id)));
    await site.assertPresent(await initiator.transaction(({ fetch, id }) => fetch(url, POST).then(() => id)));
}

const hidesSecret = (type: new (...args: never[]) => Error) => (error: unknown) =>
    error instanceof type && !inspect(error).includes(SECRET);

for (const [name, page] of Object.entries(pages)) {
    describe(`A proxy that sends ${name}`, () => {
        it("aborts no transaction", async (t) => commitInBothRoles(await startBehind(t, page, firstOfEach())));

        it("neither cancels a saga nor keeps its step from joining", async (t) => {
            const { assent } = await startBehind(t, page, firstOfEach());
            const add = assent.step("proxied", {
                run: (id: string, db) => db.query(insert(id)).then(ignore),
                compensate: ignore,
            });
            const id = await assent.saga({ name: "order" }, (saga) => add(randomUUID()).then(() => saga.id));
            assert.match(await (await fetch(`${coordinator}/v1/sagas/${id}`)).text(), /proxied/);
        });

        it("is not quoted in an error", async (t) => {
            const { assent } = await startBehind(t, page, (path) => path.endsWith("/commit"));
            await assert.rejects(assent.transaction({ commitTimeout: 300 }, ignore), hidesSecret(OutcomeUnknownError));
        });
    });
}

it("commits a transaction that has begun after a gateway has denied access", async (t) => {
    const deny: Page = (response) => response.writeHead(403).end();
    await commitInBothRoles(await startBehind(t, deny, firstOfEach("/v1/transactions")));
});

it("quotes no credential of an option or of an invalid call", async () => {
    for (const coordinators of [`http://shop:${SECRET},x@host`, `shop:${SECRET}@host`, `http://host?token=${SECRET}`])
        assert.throws(() => new Assent({ coordinators }), hidesSecret(UsageError));
    const calls: [string, RequestInit][] = [
        [coordinator.replace("//", `//shop:${SECRET}@`), {}],
        [`/orders?token=${SECRET}`, {}],
        [coordinator, { headers: { authorization: `Bearer ${SECRET}\nx` } }],
    ];
    for (const call of calls) {
        await assert.rejects(
            initiator.transaction((tx) => tx.fetch(...call)),
            hidesSecret(TransactionAbortedError),
        );
        await assert.rejects(
            initiator.saga({ name: "order" }, () => initiator.fetch(...call)),
            hidesSecret(TypeError),
        );
    }
});
