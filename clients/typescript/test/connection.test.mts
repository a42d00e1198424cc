// MariaDB counts and logs a connection that closes without COM_QUIT. Other tests close connections on purpose, so these
// watch their own connections through a relay instead of reading the server's counter.
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { after, it, type TestContext } from "node:test";
import { type Database, TransactionAbortedError } from "@assent/client";
import { knex } from "@assent/client/knex";
import { mysql } from "@assent/client/mysql2";
import { prisma } from "@assent/client/prisma";
import { PrismaMariaDb } from "@prisma/adapter-mariadb";
import createKnex from "knex";
import mysql2 from "mysql2/promise";
import { PrismaClient } from "./generated/mysql/client.mjs";
import { ignore, insert, signal, Site } from "./support.mjs";

const COM_QUIT = "0100000001";

const gamma = await Site.open("GAMMA");
after(() => gamma.close());

/**
 * Relays connections to MariaDB. It drops all that a client sends from the text `silenceAt` on. With `failsOver`,
 * all connections after the first appear to reach a server with another port.
 */
async function relay(t: TestContext, silenceAt?: string, failsOver = false) {
    const url = new URL(gamma.url);
    const target = { host: url.hostname, port: Number(url.port) };
    const lastBytes = signal<string>();
    const traffic: Buffer[] = [];
    let connections = 0;
    const server = createServer((client) => {
        const moved = failsOver && connections++ > 0;
        const database = connect(target).on("error", ignore);
        let sent = Buffer.alloc(0);
        database.pipe(client).on("error", ignore);
        client.on("data", (data: Buffer) => {
            if (moved && data.includes("@@port")) data.write("'port'", data.indexOf("@@port"));
            traffic.push(data);
            sent = Buffer.concat([sent, data]);
            if (!silenceAt || !sent.includes(silenceAt)) database.write(data);
        });
        client.on("close", () => {
            database.end();
            lastBytes.resolve(sent.subarray(-5).toString("hex"));
        });
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    t.after(() => void server.close());
    url.port = String((server.address() as AddressInfo).port);
    return { url: url.href, lastBytesOfFirstConnection: lastBytes.promise, traffic };
}

function connectionContract<Db>(
    name: string,
    open: (url: string, t: TestContext) => Database<Db>,
    raw: (db: Db, sql: string) => PromiseLike<unknown>,
): void {
    it(`${name} ends the connection of a prepared branch with COM_QUIT, and replaces it`, async (t) => {
        const { url, lastBytesOfFirstConnection } = await relay(t);
        const assent = gamma.assent(open(url, t));
        const commit = () => assent.transaction(({ db, id }) => raw(db, insert(id)).then(() => id));
        await gamma.assertPresent(await commit());
        assert.equal(await lastBytesOfFirstConnection, COM_QUIT);
        await gamma.assertPresent(await commit());
    });

    for (const failsOver of [false, true])
        it(`${name} ${failsOver ? "sends no KILL to another server" : "kills a blocked query"}`, async (t) => {
            const [{ url, traffic }, blocker] = [await relay(t, undefined, failsOver), await gamma.lock(t)];
            const assent = gamma.assent(open(url, t));
            const failed = signal<unknown>();
            const work = async ({ db }: { db: Db }) => {
                raw(db, insert(blocker.id)).then(ignore, failed.resolve);
                await blocker.hasWaiter();
                throw new Error("Withdrawn");
            };
            await assert.rejects(assent.transaction({ timeout: "1h" }, work), /Withdrawn/);
            assert.ok(await failed.promise);
            await assent.transaction(ignore);
            assert.equal(traffic.filter((data) => data.includes("KILL ")).length, failsOver ? 0 : 1);
        });

    it(`${name} closes a connection that no longer responds, and aborts`, async (t) => {
        const { url } = await relay(t, "XA PREPARE");
        const assent = gamma.assent(open(url, t));
        await assert.rejects(
            assent.transaction({ timeout: 1000 }, ({ db, id }) => raw(db, insert(id))),
            TransactionAbortedError,
        );
        // The pool has one connection, so this needs the silent one to be gone.
        await assent.transaction(ignore);
    });
}

connectionContract(
    "mysql2",
    (uri, t) => {
        const pool = mysql2.createPool({ uri, connectionLimit: 1 });
        t.after(() => pool.end());
        return mysql(pool);
    },
    (db, sql) => db.query(sql),
);
connectionContract(
    "Knex",
    (connection, t) => {
        const builder = createKnex({ client: "mysql2", connection, pool: { min: 0, max: 1 } });
        t.after(() => builder.destroy());
        return knex(builder);
    },
    (db, sql) => db.raw(sql),
);
connectionContract(
    "Prisma",
    (url, t) => {
        const client = new PrismaClient({ adapter: new PrismaMariaDb(`${url}?connectionLimit=1`) });
        t.after(() => client.$disconnect());
        return prisma(client);
    },
    (db, sql) => db.$executeRawUnsafe(sql),
);
