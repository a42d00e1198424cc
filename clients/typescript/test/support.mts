import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Assent, type Database } from "@assent/client";
import mysql from "mysql2/promise";
import pg from "pg";

function variable(name: string): string {
    return (
        process.env[`ASSENT_TEST_${name}`] ?? assert.fail(`ASSENT_TEST_${name} is not set. Use clients/with-servers.`)
    );
}

export const coordinator = variable("COORDINATOR");
export const POST = { method: "POST" };

/** A database with its resolver, and a pool of the test's own for checking the data. */
export class Site {
    readonly url: string;
    readonly participant: { id: string; resolver: string };
    readonly postgres: boolean;
    private readonly pool: pg.Pool | mysql.Pool;

    constructor(name: "ALPHA" | "BETA" | "GAMMA") {
        this.url = variable(`${name}_DATABASE`);
        this.participant = { id: name.toLowerCase(), resolver: variable(`${name}_RESOLVER`) };
        this.postgres = this.url.startsWith("postgres");
        this.pool = this.postgres ? new pg.Pool({ connectionString: this.url }) : mysql.createPool(this.url);
    }

    static async open(name: "ALPHA" | "BETA" | "GAMMA"): Promise<Site> {
        const site = new Site(name);
        const lock = site.postgres ? "SELECT pg_advisory_xact_lock(hashtext('ts_item'));" : "";
        await site.query(`${lock} CREATE TABLE IF NOT EXISTS ts_item (id varchar(64) PRIMARY KEY)`);
        return site;
    }

    assent<Db>(database: Database<Db>, coordinators = coordinator): Assent<Db> {
        // Only sagas with local transactions use this URL, and never call it.
        return new Assent({ coordinators, participant: { ...this.participant, url: coordinator }, database });
    }

    async query(sql: string): Promise<Record<string, unknown>[]> {
        return this.pool instanceof pg.Pool
            ? (await this.pool.query(sql)).rows
            : ((await this.pool.query(sql))[0] as []);
    }

    /** Inserting waits for any branch that holds the row, so these two also prove that its locks are released. */
    async assertAbsent(id: string): Promise<void> {
        await this.query(insert(id));
    }

    async assertPresent(id: string): Promise<void> {
        await assert.rejects(this.query(insert(id)), /duplicate/i);
    }

    /** Locks a new row until the end of a test, so that an insert with its ID waits. */
    async lock(t: TestContext) {
        const id = randomUUID();
        const holder = this.postgres ? new pg.Client(this.url) : await mysql.createConnection(this.url);
        if (holder instanceof pg.Client) await holder.connect();
        t.after(() => holder.end());
        for (const sql of ["BEGIN", insert(id)]) await (holder as { query(sql: string): Promise<unknown> }).query(sql);
        const running = this.postgres
            ? "pg_stat_activity WHERE state = 'active' AND query"
            : "information_schema.processlist WHERE info";
        const waiters = async () => (await this.query(`SELECT 1 FROM ${running} LIKE 'INSERT%${id}%'`)).length;
        return { id, hasWaiter: () => eventually(async () => assert.equal(await waiters(), 1)) };
    }

    close(): Promise<void> {
        return this.pool.end();
    }
}

export const insert = (id: string) => `INSERT INTO ts_item VALUES ('${id}')`;
export const ignore = () => {};

export async function serve(listener: RequestListener) {
    const server = createServer(listener).listen(0, "127.0.0.1");
    await once(server, "listening");
    return {
        url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
        close: () => server.close().closeAllConnections(),
    };
}

export function signal<T = void>() {
    let resolve!: (value: T) => void;
    return { promise: new Promise<T>((settle) => (resolve = settle)), resolve };
}

export async function eventually(check: () => Promise<void>): Promise<void> {
    for (let attempt = 0; attempt < 600; attempt++) {
        try {
            return await check();
        } catch {
            await sleep(100);
        }
    }
    await check();
}
