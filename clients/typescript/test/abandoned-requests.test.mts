// Tests that a request frees its locks and its connection if its client has gone, or its handler never responds.
// The transactions have a deadline that outlasts the tests, and the rows show whether their locks are free.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { request as send, type ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { after, describe, it, type TestContext } from "node:test";
import { Assent } from "@assent/client";
import { branch, controller } from "@assent/client/express";
import { postgres } from "@assent/client/pg";
import express, { type ErrorRequestHandler, type RequestHandler } from "express";
import pg from "pg";
import { frameworks, start } from "./applications.mjs";
import { coordinator, eventually, ignore, insert, POST, serve, signal, Site } from "./support.mjs";

const SLOW = { timeout: 120_000 };
const site = await Site.open("BETA");
const initiator = new Assent({ coordinators: coordinator });
after(() => site.close());

/** Sends a request without a transaction, and disconnects once its handler has written. */
async function disconnect(url: string, written: Promise<unknown>): Promise<void> {
    const request = send(url, POST).on("error", ignore).end();
    await written;
    request.destroy();
}

for (const [name, framework] of Object.entries(frameworks)) {
    /** Starts a service whose handler writes, and then waits for `resume` before it writes again. */
    async function startWaiting(t: TestContext) {
        const [written, resume, late] = [signal(), signal(), signal<unknown>()];
        const { url, close } = await start(site, framework, (assent) => ({
            middleware: (_, next) => next(),
            async branch(id) {
                await assent.db.query(insert(id));
                written.resolve();
                await resume.promise;
                late.resolve(await assent.db.query(insert(`${id}-late`)).catch((error: unknown) => error));
            },
            options: { outside: "local" },
            route: async () => {},
        }));
        // The pool closes only when all of its connections have returned.
        t.after(close);
        const id = randomUUID();
        async function assertEnded(cause: RegExp) {
            await site.assertAbsent(id);
            resume.resolve();
            assert.match(String(await late.promise), cause);
            await site.assertAbsent(`${id}-late`);
        }
        return { url: `${url}/branch/${id}`, written: written.promise, assertEnded };
    }

    describe(`A waiting handler of ${name}`, SLOW, () => {
        it("rolls back when its caller cancels the call", async (t) => {
            const { url, written, assertEnded } = await startWaiting(t);
            const cancellation = new AbortController();
            void written.then(() => cancellation.abort());
            await assert.rejects(
                initiator.transaction({ timeout: "1h" }, (tx) =>
                    tx.fetch(url, { ...POST, signal: cancellation.signal }),
                ),
                { name: "TransactionAbortedError" },
            );
            await assertEnded(/not executed.*closed the connection/);
        });
    });
}

describe("A controller whose client has gone", SLOW, () => {
    const pool = new pg.Pool({ connectionString: site.url });
    const assent = site.assent(postgres(pool));
    after(() => pool.end());

    /** Runs a handler around work that writes and then waits for the disconnect. Returns its row and its error. */
    async function run(
        t: TestContext,
        outside: "local" | "plain",
        around: (work: () => Promise<unknown>, response: ServerResponse) => unknown,
    ) {
        const [id, written, failure] = [randomUUID(), signal(), signal<unknown>()];
        const handler: RequestHandler = (_, response) =>
            around(async () => {
                await assent.db.query(insert(id));
                written.resolve();
                await once(response, "close");
                await assent.db.query("SELECT 1");
            }, response);
        const route = branch(assent, controller(handler), { outside });
        const { url, close } = await serve(
            express().use((request, response) => route(request, response, failure.resolve)),
        );
        t.after(close);
        await disconnect(url, written.promise);
        return { id, failure: failure.promise };
    }

    it("rolls back if it stays idle after its handler has settled without a response", async (t) => {
        const { mock } = t.mock.method(globalThis, "setInterval");
        const { id, failure } = await run(t, "local", (work) => work());
        const findTick = () => mock.calls.findLast(({ arguments: [, delay] }) => delay === 1000)?.arguments[0];
        let error: unknown;
        void failure.then((reported) => (error = reported));
        await eventually(async () => {
            for (let second = 0; second < 30; second++) findTick()?.();
            assert.match(String(error), /no progress/);
        });
        await site.assertAbsent(id);
    });

    it("commits if its handler still responds, also from a callback", async (t) => {
        await site.assertPresent((await run(t, "local", (work, response) => work().then(() => response.end()))).id);
        await site.assertPresent(
            (await run(t, "local", (work, response) => void work().then(() => response.end()))).id,
        );
        await site.assertPresent(
            (await run(t, "local", async (work, response) => void work().then(() => response.end()))).id,
        );
    });

    it("keeps the work of a plain route", async (t) => {
        const ended = signal();
        const { id } = await run(t, "plain", (work) => work().then(() => ended.resolve()));
        await ended.promise;
        await site.assertPresent(id);
    });
});

describe("A controller that responds from a callback after its branch has failed", SLOW, () => {
    const pool = new pg.Pool({ connectionString: site.url });
    const assent = site.assent(postgres(pool));
    after(() => pool.end());

    /** Sends a call whose handler waits. Returns once the error handler has responded in its place. */
    async function interrupt(t: TestContext, cause: "disconnect" | "deadline") {
        const [started, reported] = [signal(), signal<express.Response>()];
        // eslint-disable-next-line @typescript-eslint/no-unused-vars
        const report: ErrorRequestHandler = (_, __, response, ___) =>
            reported.resolve(response.status(500).json("failed"));
        const route = branch(
            assent,
            controller(() => started.resolve()),
        );
        const { url, close } = await serve(express().use(route, report));
        t.after(close);
        const id = await initiator.transaction((tx) => tx.id);
        const headers = { "assent-transaction": id, "assent-timeout": cause === "deadline" ? "PT3S" : "PT1H" };
        const request = send(url, { ...POST, headers })
            .on("error", ignore)
            .end();
        const body = new Promise((resolve) => request.on("response", (response) => resolve(text(response))));
        await started.promise;
        if (cause === "disconnect") request.destroy();
        return { response: await reported.promise, body };
    }

    function respondInEveryWay(response: express.Response): void {
        response.cookie("receipt", "1").json({ receipt: 1 });
        response.redirect("/receipts/1");
        response.writeHead(200).write("late");
        response.end("late");
    }

    it("throws nothing if its caller has gone", async (t) => {
        const { response } = await interrupt(t, "disconnect");
        assert.doesNotThrow(() => respondInEveryWay(response));
    });

    it("throws nothing after the deadline, and leaves the error response intact", async (t) => {
        const { response, body } = await interrupt(t, "deadline");
        assert.doesNotThrow(() => respondInEveryWay(response));
        assert.equal(await body, '"failed"');
    });
});
