// Tests services that hold their branches between calls. The path of a call names the function that its handler runs.
// Some applications have an error format of their own, and some parse the body before the middleware.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { request as forward, type RequestListener } from "node:http";
import { json } from "node:stream/consumers";
import { after, describe, it } from "node:test";
import { Assent, type CallInit, type Database, type Transaction } from "@assent/client";
import * as forExpress from "@assent/client/express";
import * as forFastify from "@assent/client/fastify";
import * as forHono from "@assent/client/hono";
import * as forKoa from "@assent/client/koa";
import { mysql } from "@assent/client/mysql2";
import * as forNest from "@assent/client/nestjs";
import { postgres } from "@assent/client/pg";
import { useLocalTransactions } from "@assent/client/testing";
import { getRequestListener } from "@hono/node-server";
import { All, Controller, Module, Param } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { ExpressAdapter } from "@nestjs/platform-express";
import { FastifyAdapter } from "@nestjs/platform-fastify";
import axios from "axios";
import express from "express";
import createFastify from "fastify";
import { Hono } from "hono";
import Koa from "koa";
import mysql2 from "mysql2/promise";
import pg from "pg";
import { signed } from "./signatures.mjs";
import { coordinator, eventually, ignore, insert, POST, serve, signal, Site } from "./support.mjs";

type Db = { query(sql: string): Promise<unknown> };
type Handler = (db: Db, body: unknown) => unknown;
type Framework = (assent: Assent<Db>) => RequestListener | Promise<RequestListener>;

const [alpha, gamma] = [await Site.open("ALPHA"), await Site.open("GAMMA")];
const initiator = new Assent({ coordinators: coordinator });
const closers: (() => unknown)[] = [() => alpha.close(), () => gamma.close()];
const OPTIONAL = { ...POST, optional: true };
const SLOW = { timeout: 120_000 };

const handlers: Handler[] = [];
const pathOf = (handler: Handler) => `/${handlers.push(handler) - 1}`;
const handle = async (path: string, db: Db, body?: unknown) => (await handlers[parseInt(path.slice(1))]!(db, body), {});
const call = (url: string, handler: Handler, init: CallInit = POST) => initiator.fetch(url + pathOf(handler), init);
const add = (id: string) => (db: Db) => db.query(insert(id));

const nest =
    (Adapter: typeof ExpressAdapter | typeof FastifyAdapter): Framework =>
    async (assent) => {
        @Controller()
        class Routes {
            @All(":handler")
            @forNest.Branch()
            run(@Param("handler") handler: string) {
                return handle(`/${handler}`, assent.db);
            }
        }
        @Module({ controllers: [Routes], providers: [{ provide: Assent, useValue: assent }] })
        class Application {}

        const adapter = new Adapter();
        const app = await NestFactory.create(Application, adapter, { logger: false });
        app.useGlobalFilters({ catch: (_, host) => void host.switchToHttp().getResponse().status(500).send("Failed") });
        await app.use(forNest.endpoints(assent)).init();
        if (adapter instanceof FastifyAdapter) await adapter.getInstance().ready();
        return (request, response) => app.getHttpServer().emit("request", request, response);
    };
const frameworks = {
    Express: (assent) =>
        express()
            .set("env", "test")
            .use(express.json(), forExpress.endpoints(assent))
            .use("/serializable", forExpress.branch(assent, ignore, { isolation: "serializable" }))
            .use(forExpress.branch(assent, ({ url, body }, db) => handle(url, db, body))),
    async Fastify(assent) {
        const app = createFastify().addHook("onRequest", forFastify.endpoints(assent));
        await app
            .all(
                "/:handler",
                forFastify.branch(assent, ({ url }, db) => handle(url, db)),
            )
            .ready();
        return app.routing;
    },
    Koa: (assent) =>
        new Koa()
            .use(async (ctx, next) => (Object.assign(ctx.request, { body: await json(ctx.req).catch(ignore) }), next()))
            .use(forKoa.endpoints(assent))
            .use(forKoa.branch(assent, ({ url }, db) => handle(url, db)))
            .callback(),
    Hono: (assent) =>
        getRequestListener(
            new Hono().use(forHono.endpoints(assent)).all(
                "/:handler",
                forHono.branch(assent, (c, db) => handle(c.req.path, db)),
            ).fetch,
        ),
    "NestJS on Express": nest(ExpressAdapter),
    "NestJS on Fastify": nest(FastifyAdapter),
    "node:http": (assent) => (request, response) =>
        forExpress.endpoints(assent)(request, response, () =>
            assent
                .branch(request, response, ({ db }) => handle(request.url!, db))
                .then(
                    () => response.end(),
                    () => response.writeHead(500, { "content-length": 6 }).end("Failed"),
                ),
        ),
} satisfies Record<string, Framework>;

/** Starts an instance whose pool lets it hold one branch, so that a leak fails the next test. */
async function start(site: Site, framework: Framework = frameworks.Express, secret?: string) {
    const { url, close } = await serve((request, response) => listener(request, response));
    const pool = site.postgres
        ? new pg.Pool({ connectionString: site.url, max: 2 })
        : mysql2.createPool({ uri: site.url, connectionLimit: 2 });
    closers.push(close, () => pool.end());
    const database: Database<Db> = pool instanceof pg.Pool ? postgres(pool) : mysql(pool);
    const participant = { ...site.participant, instanceUrl: url };
    const assent = new Assent({ coordinators: coordinator, participant, database, secret });
    const listener = await framework(assent);
    return { site, url, assent };
}

/** Starts two instances behind a gateway that removes a prefix and alternates between them. */
async function balanced(site: Site, framework?: Framework): Promise<string> {
    const instances = [await start(site, framework), await start(site, framework)];
    const { url, close } = await serve((request, response) => {
        const { method, headers } = request;
        const target = instances.reverse()[0]!.url + request.url!.replace("/api", "");
        request.pipe(
            forward(target, { method, headers }, (reply) =>
                reply.pipe(response.writeHead(reply.statusCode!, reply.headers)),
            ),
        );
    });
    closers.push(close);
    return `${url}/api`;
}

/** Sends a call whose response the initiator does not see. */
const hidden = (url: string, id: string, handler: Handler, headers = {}) =>
    fetch(url + pathOf(handler), { ...POST, headers: { "assent-transaction": id, ...headers } });
const post = (url: string, body: unknown, headers = {}) =>
    fetch(`${url}/assent/v1/held-branches`, { ...POST, headers, body: JSON.stringify(body) });

const [stock, ledger] = [await start(alpha), await start(gamma)];
after(() => Promise.all(closers.map((close) => close())));

for (const [name, framework] of Object.entries(frameworks)) {
    it(`commits a loop of calls to two instances of ${name}, and shows a read their writes`, SLOW, async () => {
        const [url, ids] = [await balanced(alpha, framework), [randomUUID(), randomUUID(), randomUUID()]];
        let seen: unknown;
        await initiator.transaction(async () => {
            for (const id of ids) await call(url, add(id));
            await call(
                url,
                async (db) => (seen = await db.query(`SELECT FROM ts_item WHERE id = ANY ('{${ids}}')`)),
                {},
            );
        });
        assert.equal((seen as pg.QueryResult).rowCount, 3);
        for (const id of ids) await alpha.assertPresent(id);
    });
}

for (const [{ site, url, assent }, other] of [
    [stock, ledger],
    [ledger, stock],
] as const) {
    /** Runs `work` after a successful call, and checks that the transaction aborts and frees that call's row. */
    async function assertAborts(expected: RegExp, work: (tx: Transaction<undefined>) => unknown) {
        const id = randomUUID();
        await assert.rejects(
            initiator.transaction((tx) => call(url, add(id)).then(() => work(tx))),
            expected,
        );
        await site.assertAbsent(id);
    }

    describe(`A held branch on ${site.postgres ? "PostgreSQL" : "MariaDB"}`, SLOW, () => {
        it("commits concurrent first calls of axios to two instances, with their bodies", async () => {
            const target = (await balanced(site)) + pathOf((db, body) => add((body as { id: string }).id)(db));
            const http = axios.create({ adapter: "fetch", env: { fetch: initiator.fetch } });
            const ids = Array.from({ length: 6 }, () => randomUUID());
            await initiator.transaction(() => Promise.all(ids.map((id) => http.post(target, { id }))));
            for (const id of ids) await site.assertPresent(id);
        });

        it("keeps the work and hooks of only its successful calls", async () => {
            const [id, ran] = [randomUUID(), [] as string[]];
            const attempt = (name: string, init: CallInit, status?: number) =>
                call(
                    url,
                    async (db) => {
                        await add(id + name)(db);
                        assent.afterCommit(() => ran.push(name));
                        if (status) throw Object.assign(new Error("Declined"), { status });
                    },
                    init,
                );
            await initiator.transaction(async () => {
                await attempt("a", OPTIONAL, 402);
                await attempt("b", POST);
                await attempt("c", {}, 404);
                await attempt("d", OPTIONAL, 500);
                await attempt("e", POST);
                assert.equal(ran.length, 0);
            });
            for (const name of "be") await site.assertPresent(id + name);
            for (const name of "acd") await site.assertAbsent(id + name);
            await eventually(async () => assert.deepEqual(ran, ["b", "e"]));
        });

        it("commits calls that arrive directly and through another service", async () => {
            const [first, ...relayed] = [randomUUID(), randomUUID(), randomUUID()];
            await initiator.transaction({ protocol: "PAXOS_COMMIT" }, async () => {
                await call(url, add(first));
                for (const id of relayed) await call(other.url, () => call(url, add(id)));
            });
            for (const id of [first, ...relayed]) await site.assertPresent(id);
        });

        it("aborts if an optional call fails after a call of its own", () =>
            assertAborts(/VOTE_NO.*AssertionError/, () =>
                call(url, () => call(other.url, ignore).then(() => assert.fail("Declined")), OPTIONAL),
            ));

        it("aborts after a duplicated call", () =>
            assertAborts(/run 2 calls.*seen 1/, ({ id }) => hidden(url, id, ignore)));

        it("aborts and stops a call that is still running at the commit", () =>
            assertAborts(/still running|has rolled back/, ({ id }) => {
                const started = signal();
                hidden(url, id, () => (started.resolve(), signal().promise)).catch(ignore);
                return started.promise;
            }));

        it("aborts if an earlier call sends a query during a later one", () =>
            assertAborts(/has ended/, async () => {
                let earlier: Db;
                await call(url, (db) => (earlier = db));
                await call(url, () => earlier.query("SELECT 1").catch(ignore), OPTIONAL);
            }));

        it("aborts if a later call needs a higher isolation level", () =>
            assertAborts(/isolation level serializable/, (tx) => tx.fetch(`${url}/serializable`, POST)));

        it("aborts if its connection is lost between calls, even if the next is optional", () =>
            assertAborts(/branch-lost|VOTE_NO/, async () => {
                let result: unknown;
                const find = `SELECT concat('pid', ${site.postgres ? "pg_backend_pid" : "connection_id"}()) AS session`;
                await call(url, async (db) => (result = await db.query(find)));
                const pid = /pid(\d+)/.exec(JSON.stringify(result))![1];
                await site.query(site.postgres ? `SELECT pg_terminate_backend(${pid})` : `KILL ${pid}`);
                await call(url, add(randomUUID()), OPTIONAL);
            }));

        it("leaves a connection to other work, and rejects a branch beyond its limit", () =>
            initiator.transaction(async () => {
                await call(url, ignore);
                const refused = await hidden(url, "0".repeat(40), ignore, { "assent-timeout": "PT0.1S" });
                assert.match(await refused.text(), /503.*maxHeldBranches/);
                await assent.outside(() => add(randomUUID())(assent.db));
            }));

        it("accepts several calls in a unit test", async (t) => {
            const [local, ids] = [useLocalTransactions(assent), [randomUUID(), randomUUID()]];
            t.after(local.restore);
            const send = (headers: Record<string, string>) =>
                Promise.all(ids.map((id) => call(url, add(id), { ...POST, headers })));
            await assert.rejects(
                local.call((headers) => send(headers).then(() => assert.fail("Declined"))),
                /Declined/,
            );
            assert.deepEqual(
                (await local.call(send)).map(({ status }) => status),
                [200, 200],
            );
            for (const id of ids) await site.assertPresent(id);
        });
    });
}

describe("A holder", SLOW, () => {
    it("checks a deferred constraint only at the commit", async () => {
        await alpha.query(
            "CREATE TABLE IF NOT EXISTS ts_node (id text PRIMARY KEY, parent text REFERENCES ts_node INITIALLY DEFERRED)",
        );
        const [child, parent] = [randomUUID(), randomUUID()];
        const node = (id: string) =>
            call(stock.url, (db) => db.query(`INSERT INTO ts_node VALUES ('${id}', '${parent}')`));
        await assert.rejects(
            initiator.transaction(() => node(child)),
            /SQLSTATE 23503/,
        );
        await initiator.transaction(() => node(child).then(() => node(parent)));
    });

    it("frees the locks and the connection of a branch at its deadline", async (t) => {
        const { mock } = t.mock.method(globalThis, "setTimeout");
        const abandoned = initiator.transaction({ timeout: "5m" }, async ({ id }) => {
            await call(stock.url, add(id));
            mock.calls.findLast(({ arguments: [task] }) => task?.name === "expire")!.arguments[0]!();
            await alpha.assertAbsent(id);
            await initiator.outside(() => initiator.transaction(() => call(stock.url, ignore)));
        });
        await assert.rejects(abandoned, /no longer holds/);
    });

    it("tells a caller that repeats a failed call why the branch is gone", async () => {
        const retrying = initiator.transaction(async ({ id }) => {
            const refuse = () => call(ledger.url, ignore).then(() => assert.fail("No such voucher"));
            const veto = (await hidden(stock.url, id, refuse)).headers.get("assent-branch")!;
            const retry = await hidden(stock.url, id, refuse, { "assent-branches": veto });
            throw new Error(await retry.text());
        });
        await assert.rejects(retrying, /branch-lost.*earlier call.*AssertionError/);
    });

    it("repeats its reply to a duplicate PREPARE only for the same count", async () => {
        const inspecting = initiator.transaction(async ({ id }) => {
            const token = /token="(\w+)"/.exec((await hidden(stock.url, id, ignore)).headers.get("assent-branch")!)![1];
            const headers = signed("alpha", `${stock.url}/assent/v1/held-branches`);
            for (const calls of [1, 1, 2]) {
                const messages = [null, { transaction: id, branch: "alpha", type: "PREPARE", token, calls }];
                await eventually(async () =>
                    assert.match(
                        await (await post(stock.url, { messages }, headers)).text(),
                        calls === 1 ? /"PREPARED"/ : /"NO"/,
                    ),
                );
            }
            assert.match(await (await hidden(stock.url, id, ignore)).text(), /branch-prepared/);
            throw new Error("Inspected");
        });
        await assert.rejects(inspecting, /Inspected/);
    });

    it("accepts only valid messages with its secret or a signature", async () => {
        const { url } = await start(alpha, frameworks.Express, "the secret");
        await initiator.transaction(() => call(url, ignore));
        const headers = { authorization: "Bearer the secret" };
        const responses = [post(url, {}), post(url, {}, headers), post(url, "x".repeat(600_000), headers)];
        assert.deepEqual(
            (await Promise.all(responses)).map(({ status }) => status),
            [401, 400, 413],
        );
    });

    it("names a missing middleware or an invalid option", async () => {
        const { url } = await start(alpha, (assent) => express().use(forExpress.branch(assent, ignore)));
        await assert.rejects(
            initiator.transaction(() => call(url, ignore)),
            /endpoints\(assent\)/,
        );
        const create = (options: object) => () =>
            new Assent({
                coordinators: coordinator,
                participant: { ...alpha.participant, ...options },
                database: postgres(new pg.Pool()),
            });
        assert.throws(create({ instanceUrl: `${url}/api` }), /only a scheme/);
        assert.throws(create({ instanceUrl: url, maxHeldBranches: 10 }), /below the pool's size/);
    });
});

it("repeats a call 8 times and aborts instead of sending it to an instance without a known branch", async (t) => {
    const stranger = await serve(() => assert.fail("The call left its service"));
    let attempts = 0;
    const { url, close } = await serve((_, response) => {
        attempts++;
        response.writeHead(409, { "content-type": "application/problem+json" });
        response.end(JSON.stringify({ type: "urn:assent:problem:branch-elsewhere", instanceUrl: stranger.url }));
    });
    t.after(() => [close(), stranger.close()]);
    await assert.rejects(
        initiator.transaction(() => call(url, ignore, OPTIONAL).catch(ignore)),
        /branch-elsewhere/,
    );
    assert.equal(attempts, 9);
});
