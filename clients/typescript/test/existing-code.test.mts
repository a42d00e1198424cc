import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { after, describe, it } from "node:test";
import { Assent } from "@assent/client";
import { branch } from "@assent/client/express";
import { mysql } from "@assent/client/mysql2";
import { postgres } from "@assent/client/pg";
import axios from "axios";
import express from "express";
import mysql2 from "mysql2/promise";
import pg from "pg";
import { coordinator, eventually, ignore, insert, POST, serve, Site } from "./support.mjs";

type Service = Assent<{ query(sql: string): Promise<unknown> }>;

const [beta, gamma] = [await Site.open("BETA"), await Site.open("GAMMA")];
const pgPool = new pg.Pool({ connectionString: beta.url, max: 1 });
const mysqlPool = mysql2.createPool({ uri: gamma.url, connectionLimit: 1 });
const initiator = new Assent({ coordinators: coordinator });
const app = express().set("env", "test");
const server = await serve(app);
const http = axios.create({ adapter: "fetch", env: { fetch: initiator.fetch } });
after(() => Promise.all([server.close(), pgPool.end(), mysqlPool.end(), beta.close(), gamma.close()]));

for (const [site, assent] of [
    [beta, beta.assent(postgres(pgPool)) as Service],
    [gamma, gamma.assent(mysql(mysqlPool)) as Service],
] as const) {
    /** The number of rows that the hook of each request has seen. */
    const hooks = new Map<string, number>();
    const url = `${server.url}/${site.participant.id}`;
    app.post(
        `/${site.participant.id}/:id/:status`,
        branch(
            assent,
            async ({ params: { id = "", status } }, db, { response }) => {
                await db.query(insert(id));
                assent.afterCommit(async () =>
                    hooks.set(id, (await site.query(`SELECT id FROM ts_item WHERE id = '${id}'`)).length),
                );
                response.sendStatus(Number(status));
            },
            { outside: "local" },
        ),
    );

    describe(`A service on ${site.postgres ? "PostgreSQL" : "MariaDB"}`, () => {
        it("commits a call without a transaction locally, unless its status is an error", async () => {
            const [undone, kept, later] = [randomUUID(), randomUUID(), randomUUID()];
            await assert.rejects(http.post(`${url}/${undone}/422`), /422/);
            assert.equal((await http.post(`${url}/${kept}/200`)).headers["assent-branch"], undefined);
            await assent.db.query(insert(later));
            await Promise.all([site.assertAbsent(undone), site.assertPresent(kept), site.assertPresent(later)]);
            await eventually(async () => assert.deepEqual([hooks.get(undone), hooks.get(kept)], [undefined, 1]));
        });

        it("gives a call without a transaction more than an hour, under the database's own limits", async (t) => {
            const [id, request] = [randomUUID(), new IncomingMessage(new Socket())];
            const limits = "SELECT name, setting FROM pg_settings WHERE name LIKE '%timeout' ORDER BY name";
            const timers = t.mock.method(globalThis, "setTimeout");
            const work = async () => {
                // The client sets the deadline's timer as soon as this callback has started.
                timers.mock.resetCalls();
                await assent.db.query(insert(id));
                assert.ok(Number(timers.mock.calls[0]?.arguments[1]) > 3_600_000);
                if (site.postgres)
                    assert.deepEqual(
                        ((await assent.db.query(limits)) as pg.QueryResult).rows,
                        await site.query(limits),
                    );
            };
            await assent.branch(request, new ServerResponse(request), work, { outside: "local" });
            await site.assertPresent(id);
        });

        it("rejects a call whose caller has withheld its transaction", async () => {
            const headers = { "assent-unpropagated": "?1" };
            assert.equal((await fetch(`${url}/${randomUUID()}/200`, { ...POST, headers })).status, 428);
        });

        it("joins through axios, and runs its hook only after a visible commit", async () => {
            const [undone, kept] = [randomUUID(), randomUUID()];
            await assert.rejects(
                initiator.transaction(() => http.post(`${url}/${undone}/200`).then(() => assert.fail("Declined"))),
                /Declined/,
            );
            await initiator.transaction(async () => {
                await assert.rejects(
                    http.post(`${url}/${undone}/422`, {}, { fetchOptions: { optional: true } }),
                    /422/,
                );
                await http.post(`${url}/${kept}/200`);
                assert.equal(hooks.has(kept), false);
            });
            await site.assertAbsent(undone);
            await eventually(async () => assert.deepEqual([hooks.get(undone), hooks.get(kept)], [undefined, 1]));
        });

        it("drops the hook of work that has rolled back to a savepoint", async () => {
            const ran: string[] = [];
            await assent.transaction(async ({ db }) => {
                for (const end of ["COMMIT", "ROLLBACK"]) {
                    await db.query("BEGIN");
                    assent.afterCommit(() => ran.push(end));
                    await db.query(end);
                }
            });
            assert.deepEqual(ran, ["COMMIT"]);
        });

        it("writes in the transaction of another instance only within outside()", async () => {
            const id = randomUUID();
            const write = () => assent.db.query(insert(id));
            await assert.rejects(
                initiator.transaction(() => write().catch(ignore)),
                /another instance/,
            );
            await initiator.transaction(() => assent.db.query("SELECT 1").then(() => assent.outside(write)));
            await site.assertPresent(id);
        });
    });
}
