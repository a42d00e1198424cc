import assert from "node:assert/strict";
import { after, it } from "node:test";
import { Assent } from "@assent/client";
import { postgres } from "@assent/client/pg";
import pg from "pg";
import { coordinator, ignore, insert, POST, serve, Site } from "./support.mjs";

const site = await Site.open("BETA");
const pool = new pg.Pool({ connectionString: site.url });
const [assent, initiator] = [site.assent(postgres(pool)), new Assent({ coordinators: coordinator })];
let breakBody = ignore;
const service = await serve(async (request, response) => {
    await assent.branch(request, response, (tx) => tx.db.query(insert(tx.id)));
    response.writeHead(200, { "cache-control": "max-age=60" }).write("{");
    if (request.url === "/broken") breakBody = () => response.destroy();
    else response.end("}");
});
after(() => Promise.all([service.close(), pool.end(), site.close()]));

it("forbids caching a branch's response, and hides its branches from the application", async () => {
    const response = await initiator.transaction((tx) => tx.fetch(service.url, POST));
    assert.equal(response.headers.get("cache-control"), "no-store");
    assert.equal(response.headers.get("assent-branch"), null);
    assert.deepEqual([response.clone().url, await response.json()], [`${service.url}/`, {}]);
});

it("ignores a replayed response to a read, and aborts after one to a write", async (t) => {
    let stored: string | null | undefined;
    const cache = await serve(async (request, response) => {
        const headers = { "assent-transaction": String(request.headers["assent-transaction"]) };
        stored ??= (await fetch(service.url, { headers })).headers.get("assent-branch");
        response.setHeader("assent-branch", stored!).end();
    });
    t.after(cache.close);
    for (let count = 0; count < 2; count++) await initiator.transaction((tx) => tx.fetch(cache.url));
    await assert.rejects(
        initiator.transaction((tx) => tx.fetch(cache.url, { ...POST, optional: true }).catch(ignore)),
        /another transaction/,
    );
});

it("does not pass on the result of an optional call, which its own caller would apply to the whole request", async (t) => {
    const declining = await serve(async (request, response) => {
        const headers = { "assent-transaction": String(request.headers["assent-transaction"]) };
        const branch = (await fetch(service.url, { headers })).headers.get("assent-branch");
        response.writeHead(409, { "assent-branch": `${branch};optional=undone` }).end();
    });
    const relay = await serve(async (request, response) => {
        await initiator.branch(request, response, (tx) => tx.fetch(declining.url, { ...POST, optional: true }));
        response.end();
    });
    t.after(() => [declining.close(), relay.close()]);
    let reported: string | null = null;
    const inspecting = initiator.transaction(async ({ id }) => {
        reported = (await fetch(relay.url, { headers: { "assent-transaction": id } })).headers.get("assent-branch");
        throw new Error("Inspected");
    });
    await assert.rejects(inspecting, /Inspected/);
    assert.match(String(reported), /^"beta";/);
    assert.doesNotMatch(String(reported), /optional/);
});

it("aborts if the application fails to read the response to a write", async () => {
    let id = "";
    const committing = initiator.transaction(async (tx) => {
        id = tx.id;
        const response = await tx.fetch(`${service.url}/broken`, POST);
        breakBody();
        await response.json().catch(ignore);
    });
    await assert.rejects(committing, /was incomplete/);
    await site.assertAbsent(id);
});

it("names the optional call after an error response", async (t) => {
    const declining = await serve((_, response) => response.writeHead(402).end());
    t.after(declining.close);
    await assert.rejects(
        initiator.transaction((tx) => tx.fetch(declining.url, POST)),
        /402.*optional: true/,
    );
});
