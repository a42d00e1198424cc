import assert from "node:assert/strict";
import { hasSubscribers } from "node:diagnostics_channel";
import { it } from "node:test";

it("adds no global and no HTTP hook when it is imported", async () => {
    const before = Reflect.ownKeys(globalThis);
    await import("@assent/client");
    await import("@assent/client/express");
    await import("@assent/client/fastify");
    assert.deepEqual(Reflect.ownKeys(globalThis), before);
    assert.equal(hasSubscribers("http.server.request.start"), false);
});
