import assert from "node:assert/strict";
import { hasSubscribers } from "node:diagnostics_channel";
import { it } from "node:test";

it("adds no global and no HTTP hook when it is imported", async () => {
    const before = Reflect.ownKeys(globalThis);
    await import("@assent/client");
    for (const entry of ["express", "fastify", "koa", "hono", "kysely", "typeorm", "prisma", "testing"])
        await import(`@assent/client/${entry}`);
    assert.deepEqual(Reflect.ownKeys(globalThis), before);
    assert.equal(hasSubscribers("http.server.request.start"), false);
});
