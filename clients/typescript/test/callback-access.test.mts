// Tests the authentication of callbacks at a service on loopback that has no secret.
import assert from "node:assert/strict";
import { after, it } from "node:test";
import { Assent } from "@assent/client";
import { endpoints } from "@assent/client/express";
import { postgres } from "@assent/client/pg";
import express from "express";
import pg from "pg";
import { signed, testKeys } from "./signatures.mjs";
import { coordinator, serve } from "./support.mjs";

const app = express();
const { url, close } = await serve(app);
after(close);
const participant = { id: "wallet", url, instanceUrl: url, resolver: url };
app.use(endpoints(new Assent({ coordinators: coordinator, participant, database: postgres(new pg.Pool()) })));

/** An authenticated request receives 400, because a callback needs another method. */
const callback = async (headers = {}) =>
    (await fetch(`${url}/assent/v1/sagas/wallet/charge/${"0".repeat(64)}/compensate`, { headers })).status;

it("rejects a callback and a message without a signature", async () => {
    assert.equal(await callback(), 401);
    assert.equal((await fetch(`${url}/assent/v1/held-branches`, { method: "POST" })).status, 401);
});

it("stops accepting a key that the coordinators no longer list", async (t) => {
    const headers = signed("wallet", `${url}/assent/v1/branches`);
    assert.equal(await callback(headers), 400);
    testKeys.length = 0;
    const later = performance.now() + 301_000;
    t.mock.method(performance, "now", () => later);
    assert.equal(await callback(headers), 401);
});
