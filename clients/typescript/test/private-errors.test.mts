// Tests that the text of an error, which can contain customers' data, stays in its service. Each test plants a card
// number in an error, and searches everything that the client sends to coordinators and callers.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, beforeEach, describe, it } from "node:test";
import { inspect } from "node:util";
import { Assent } from "@assent/client";
import { branch, endpoints } from "@assent/client/express";
import { postgres } from "@assent/client/pg";
import express, { type ErrorRequestHandler } from "express";
import pg from "pg";
import { coordinator, eventually, ignore, POST, serve, Site } from "./support.mjs";

const CARD = "card4000000000000002";
const FAILING = `SELECT '${CARD}'::int`;

let sent = "";
beforeEach(() => void (sent = ""));
const site = await Site.open("BETA");
const pool = new pg.Pool({ connectionString: site.url });
const app = express();
const { url, close } = await serve((request, response) => {
    const end = response.end.bind(response) as (body?: unknown) => typeof response;
    response.end = (body?: unknown) => {
        end(body);
        if (request.url !== "/problem") sent += inspect([response.getHeaders(), String(body)]);
        return response;
    };
    app(request, response);
});
after(() => Promise.all([close(), pool.end(), site.close()]));

const { fetch } = globalThis;
globalThis.fetch = (input, init) => ((sent += inspect([init?.headers, init?.body])), fetch(input, init));

const assent = new Assent({
    coordinators: coordinator,
    participant: { ...site.participant, url },
    database: postgres(pool),
});
const initiator = new Assent({ coordinators: coordinator });
const failures: Record<string, () => unknown> = {
    thrown: () => Promise.reject(new RangeError(CARD)),
    text: () => Promise.reject(CARD),
    query: () => assent.db.query(FAILING),
    caught: () => assent.db.query(FAILING).catch(ignore),
};
const hide: ErrorRequestHandler = (_error, _request, response, next) =>
    response.headersSent ? next() : void response.status(500).end();
app.use(endpoints(assent))
    .get("/read", (_, response) => void response.end())
    .post("/problem", (_, response) => {
        response.status(402).type("application/problem+json").json({ detail: CARD });
    })
    .post(
        "/:failure",
        branch(assent, ({ params }, _, tx) => tx.fetch(`${url}/read`).then(failures[params["failure"]!])),
    )
    .use(hide);

function assertSent(expected: RegExp): void {
    assert.match(sent, expected);
    assert.doesNotMatch(sent, new RegExp(CARD));
}

for (const [name, fail] of Object.entries(failures)) {
    describe(`The failure "${name}" is reported without its text`, { timeout: 120_000 }, () => {
        const summary = { thrown: /RangeError/, text: /no.{1,3}Error/ }[name] ?? /SQLSTATE.{1,3}22P02/;

        it("by a branch", async () => {
            await assert.rejects(
                initiator.transaction((tx) => tx.fetch(`${url}/${name}`, POST)),
                summary,
            );
            assertSent(summary);
        });

        it("by an initiator, whose caller still receives it", async () => {
            await assert.rejects(assent.transaction(fail), (error) => inspect(error).includes(CARD));
            assertSent(summary);
        });

        if (name === "caught") return;

        it("by a saga", async () => {
            const step = assent.step(randomUUID(), { run: fail, compensate: ignore });
            await assert.rejects(assent.saga(() => step()));
            assertSent(summary);
        });

        it("by a compensation, which logs it", async (t) => {
            const { mock } = t.mock.method(process, "emitWarning", ignore);
            let attempts = 0;
            const step = assent.step(randomUUID(), { run: ignore, compensate: () => attempts++ || fail() });
            await assert.rejects(assent.saga(() => step().then(() => assert.fail())));
            await eventually(async () => assert.equal(attempts, 2));
            assertSent(summary);
            assert.match(String(mock.calls[0]?.arguments[0]), new RegExp(CARD));
        });
    });
}

it("keeps the problem of a called application out of the abort's reason", async () => {
    const aborted = initiator.transaction((tx) => tx.fetch(`${url}/problem`, POST));
    await assert.rejects(aborted, ({ cause }: Error) => String(cause).includes(CARD));
    assertSent(/responded with 402/);
});

it("keeps the message of a schema out of the saga's reason", async () => {
    const argumentSchema = { "~standard": { validate: () => ({ issues: [{ message: CARD }] }) } };
    const step = assent.step("checked", { argumentSchema, run: ignore, compensate: ignore });
    await assert.rejects(
        assent.saga(() => step()),
        ({ cause }: Error) => String(cause).includes(CARD),
    );
    assertSent(/argumentSchema/);
});
