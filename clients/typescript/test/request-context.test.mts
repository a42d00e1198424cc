// Tests that work belongs to its own request in each framework, whatever a middleware does with the context.
// Callers of every kind overlap, and the rows that remain show in which transaction or saga each handler has run.
import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { after, describe, it } from "node:test";
import { Assent } from "@assent/client";
import { endpoints } from "@assent/client/express";
import { endpoints as fastifyEndpoints } from "@assent/client/fastify";
import { mysql } from "@assent/client/mysql2";
import { postgres, type PostgresDb } from "@assent/client/pg";
import { typeorm } from "@assent/client/typeorm";
import express from "express";
import createFastify from "fastify";
import mysql2 from "mysql2";
import pg from "pg";
import { DataSource } from "typeorm";
import { type Application, frameworks, start } from "./applications.mjs";
import { coordinator, eventually, insert, POST, serve, Site } from "./support.mjs";

const [site, gamma] = [await Site.open("ALPHA"), new Site("GAMMA")];
const initiator = new Assent({ coordinators: coordinator });
const noContext = new AsyncResource("test");
const WITHDRAWN = new Error("Withdrawn");
const SLOW = { timeout: 240_000 };
after(() => Promise.all([site.close(), gamma.close()]));

type Send = () => Promise<void>;

const withdraw = (send: Send) => () => send().then(() => Promise.reject(WITHDRAWN));
const CALLERS: { path: string; keeps: boolean; run(send: Send): Promise<void> }[] = [
    { path: "branch", keeps: true, run: (send) => initiator.transaction(send) },
    { path: "branch", keeps: false, run: (send) => assert.rejects(initiator.transaction(withdraw(send)), WITHDRAWN) },
    { path: "branch", keeps: true, run: (send) => send() },
    { path: "route", keeps: true, run: (send) => initiator.saga(send) },
    { path: "route", keeps: false, run: (send) => assert.rejects(initiator.saga(withdraw(send)), WITHDRAWN) },
    { path: "route", keeps: true, run: (send) => send() },
];

/** Waits for a request of each caller, and then continues each one in the context of the next. */
function swapContexts(): Application["middleware"] {
    const waiting: { context: AsyncResource; next: () => void }[] = [];
    return (_, next) => {
        if (waiting.push({ context: new AsyncResource("test"), next }) < CALLERS.length) return;
        waiting.splice(0).forEach((own, index, all) => all.at(index - 1)!.context.runInAsyncScope(own.next));
    };
}

/** Continues each request in the context of its connection's previous one. */
function keepConnectionContext(): Application["middleware"] {
    const previous = new WeakMap<IncomingMessage["socket"], AsyncResource>();
    return ({ socket }, next) => {
        const context = previous.get(socket) ?? noContext;
        previous.set(socket, new AsyncResource("test"));
        context.runInAsyncScope(next);
    };
}

const DISTURBANCES: Record<string, { middleware: Application["middleware"]; body?: Buffer; rounds?: number }> = {
    "loses the context": { middleware: (_, next) => noContext.runInAsyncScope(next) },
    "resumes in the context of another request": { middleware: swapContexts() },
    "reads a large upload": {
        middleware: (request, next) => request.on("end", next).resume(),
        body: Buffer.alloc(1 << 20),
    },
    "resumes in the context of a kept-alive connection": { middleware: keepConnectionContext(), rounds: 2 },
};

/** Without its saga, this step would commit silently. */
const defineStep = (assent: Assent<PostgresDb>) =>
    assent.step("add", {
        outside: "local",
        run: async (id: string, db) => void (await db.query(insert(id))),
        compensate: (id, _, db) => db.query("DELETE FROM ts_item WHERE id = $1", [id]),
    });

/** Checks the rows with a prefix once their sagas have ended, which deletes the records of the steps. */
const assertRows = (prefix: string, expected: string[]) =>
    eventually(async () => {
        assert.deepEqual(await site.query(`SELECT 1 FROM assent_saga_step WHERE argument_json LIKE '%${prefix}%'`), []);
        const rows = await site.query(`SELECT id FROM ts_item WHERE id LIKE '${prefix}%' ORDER BY id`);
        assert.deepEqual(
            rows.map(({ id }) => id),
            expected,
        );
    });

for (const [name, framework] of Object.entries(frameworks)) {
    describe(`A request in ${name}`, SLOW, () => {
        for (const [disturbance, { middleware, body, rounds = 1 }] of Object.entries(DISTURBANCES)) {
            it(`keeps its own transaction or saga after middleware that ${disturbance}`, async (t) => {
                const { url, close } = await start(site, framework, (assent) => ({
                    middleware,
                    branch: (id) => assent.db.query(insert(id)),
                    options: { outside: "plain" },
                    route: defineStep(assent),
                }));
                t.after(close);
                const init = body ? { ...POST, body, headers: { "content-type": "application/octet-stream" } } : POST;
                const send = async (path: string) =>
                    assert.equal(await (await initiator.fetch(url + path, init)).text(), "{}");
                for (let round = 0; round < rounds; round++) {
                    const prefix = randomUUID();
                    await Promise.all(
                        CALLERS.map(({ path, run }, index) => run(() => send(`/${path}/${prefix}${index}`))),
                    );
                    await assertRows(
                        prefix,
                        CALLERS.flatMap(({ keeps }, index) => (keeps ? prefix + index : [])),
                    );
                }
            });
        }
    });
}

describe("A context that the application has chosen", SLOW, () => {
    it("reaches the handler from a middleware that begins a transaction", async (t) => {
        const { url, close } = await serve(
            express()
                .use(endpoints(initiator), (_, __, next) => void initiator.transaction(() => next()))
                .get(
                    "/",
                    (_, __, next) => noContext.runInAsyncScope(next),
                    (_, response) => void response.json(Boolean(initiator.current)),
                ),
        );
        t.after(close);
        assert.equal(await (await fetch(url)).json(), true);
    });

    it("reaches a request that a handler injects", async (t) => {
        const app = createFastify().addHook("onRequest", fastifyEndpoints(initiator));
        app.get("/inner", async () => initiator.current?.id ?? "");
        await app
            .get("/", () => initiator.transaction(async ({ id }) => (await app.inject("/inner")).body === id))
            .ready();
        const { url, close } = await serve(app.routing);
        t.after(close);
        assert.equal(await (await fetch(url)).json(), true);
    });

    it("reaches the callbacks of the pool and its connections", async (t) => {
        const [pgPool, mysqlPool] = [new pg.Pool({ connectionString: site.url }), mysql2.createPool(gamma.url)];
        site.assent(postgres(pgPool));
        gamma.assent(mysql(mysqlPool));
        t.after(() => Promise.all([pgPool.end(), mysqlPool.promise().end()]));
        const queries: ((done: () => void) => unknown)[] = [
            (done) => pgPool.query("SELECT 1", done),
            (done) => pgPool.connect((_, client, release) => client!.query("SELECT 1", () => (release(), done()))),
            (done) => mysqlPool.query("SELECT 1", done),
            (done) => mysqlPool.getConnection((_, taken) => taken.execute("SELECT 1", () => (taken.release(), done()))),
        ];
        const currentSaga = () => initiator.saga(({ id }) => id);
        await initiator.saga(async ({ id }) => {
            for (const query of queries)
                assert.equal(await new Promise((resolve) => query(() => resolve(currentSaga()))), id);
        });
    });
});

it("does not make a library wrap an Express handler twice through a setter", SLOW, async (t) => {
    const app = express().use(endpoints(initiator));
    const [layer] = app.route("/").get((_, response) => void response.json(wrappers)).stack;
    let [wrappers, wrapped] = [0, layer!.handle];
    // This is how express-async-errors adds the wrapper that reports a handler's error.
    const wrap = (handle: typeof wrapped) => (wrapped = (...args) => (wrappers++, handle(...args)));
    Object.defineProperty(layer, "handle", { get: () => wrapped, set: wrap });
    wrap(wrapped);
    const { url, close } = await serve(app);
    t.after(close);
    assert.equal(await (await fetch(url)).json(), 1);
});

it("leaves a connection usable after TypeORM has released the runner of its branch", SLOW, async (t) => {
    const source = await new DataSource({ type: "postgres", url: site.url, poolSize: 1 }).initialize();
    t.after(() => source.destroy());
    const id = randomUUID();
    await site
        .assent(typeorm(source))
        .transaction(({ db }) => db.query(insert(id)).then(() => db.queryRunner!.release()));
    assert.deepEqual(await source.query("SELECT id FROM ts_item WHERE id = $1", [id]), [{ id }]);
});
