// Tests that the first failure of a transaction reaches the initiator's caller and the coordinator.
import assert from "node:assert/strict";
import { after, describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Assent, type Transaction, type TransactionOptions } from "@assent/client";
import { branch } from "@assent/client/express";
import { postgres } from "@assent/client/pg";
import express from "express";
import pg from "pg";
import { coordinator, eventually, ignore, POST, serve, signal, Site } from "./support.mjs";

const site = await Site.open("BETA");
const pool = new pg.Pool({ connectionString: site.url });
const stock = site.assent(postgres(pool));
const initiator = new Assent({ coordinators: coordinator, name: "web shop" });
const { url, close }: Awaited<ReturnType<typeof serve>> = await serve(
    express()
        .post(
            "/refused",
            (_, response) => void response.status(404).type("application/problem+json").send('{"detail":"No voucher"}'),
        )
        .post("/forgotten", (_, response) => void response.end())
        .post("/lost", (_, response) => void response.destroy())
        .get("/read", (_, response) => void response.end())
        .post(
            "/declined",
            branch(stock, (_, __, { fetch, response }) => fetch(`${url}/read`).then(() => response.sendStatus(409))),
        )
        .post(
            "/middle",
            branch(stock, (_, __, { fetch, response }) =>
                fetch(`${url}/refused`, POST).then(() => response.sendStatus(502)),
            ),
        ),
);
const { host } = new URL(url);
after(() => Promise.all([close(), pool.end(), site.close()]));

/** Runs a transaction that must fail, and returns its error and the message that the coordinator has recorded. */
async function abort(work: (tx: Transaction<undefined>) => unknown, options: TransactionOptions = {}) {
    let id = "";
    const error = await initiator
        .transaction(options, (tx) => ((id = tx.id), work(tx)))
        .then(
            () => assert.fail("The transaction has committed"),
            (error: unknown) => error,
        );
    let message = "";
    await eventually(async () => {
        const response = await fetch(`${coordinator}/v1/transactions/${id}`);
        ({ message } = ((await response.json()) as { reason: { message: string } }).reason);
    });
    return { error, message, label: /^\[(.*?)\] /.exec(message)?.[1] };
}

describe("An abort", { timeout: 120_000 }, () => {
    for (const [path, label] of Object.entries({
        refused: `${host}: 404`,
        forgotten: `${host}: no branch`,
        lost: `${host}: no response`,
        declined: "beta: 409",
        middle: `${host}: 404`,
    })) {
        it(`names the failure of the call /${path}, although the callback then throws another error`, async () => {
            const aborted = await abort(async (tx) => {
                await tx.fetch(`${url}/${path}`, POST).catch(ignore);
                throw new RangeError("Out of stock");
            });
            assert.equal(aborted.label, label);
            assert.ok(aborted.error instanceof RangeError);
        });
    }

    it("names the class of the application's error", async () => {
        const { message } = await abort(() => Promise.reject(new RangeError("Out of stock")));
        assert.equal(message, "[web_shop: RangeError] The application threw RangeError.");
    });

    it("is requested even if the thrown value has no text", async () => {
        const thrown: unknown = Object.create(null);
        const { error, label } = await abort(() => Promise.reject(thrown), { timeout: "1h" });
        assert.equal(error, thrown);
        assert.equal(label, "web_shop: Error");
    });

    it("reports the deadline only if nothing has failed before", async (t) => {
        const { mock } = t.mock.method(globalThis, "setTimeout");
        const expireAfter = (work: (tx: Transaction<undefined>) => unknown) =>
            abort(
                async (tx) => {
                    // The client sets the deadline's timer as soon as this callback has started.
                    await nextTurn();
                    const timer = mock.calls.findLast(({ arguments: [, delay] }) => Number(delay) > 3_000_000)!;
                    await work(tx);
                    timer.arguments[0]!();
                    await signal().promise;
                },
                { timeout: "1h" },
            );
        assert.equal((await expireAfter(ignore)).label, "web_shop: TIMEOUT");
        assert.match(String((await expireAfter((tx) => tx.fetch(`${url}/refused`, POST))).error), /responded with 404/);
    });

    it("tells the caller of a middle service of the failure behind its status", async () => {
        const { error } = await abort((tx) => tx.fetch(`${url}/middle`, POST));
        assert.match(String(error), /VOTE_NO: beta: .*responded with 404.*status 502/);
    });

    it("tells a retry that an earlier call has failed, and why", async () => {
        const refuse = (tx: Transaction<undefined>) => tx.fetch(`${url}/refused`, POST);
        const { error, label } = await abort((tx) => refuse(tx).then(() => refuse(tx)));
        assert.match(String(error), /earlier call.*responded with 404/);
        assert.equal(label, `${host}: 404`);
    });
});
