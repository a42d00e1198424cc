import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, it } from "node:test";
import { type Assent, UsageError } from "@assent/client";
import { drizzle } from "@assent/client/drizzle";
import { knex } from "@assent/client/knex";
import { mysql } from "@assent/client/mysql2";
import { postgres } from "@assent/client/pg";
import { prisma } from "@assent/client/prisma";
import { typeorm } from "@assent/client/typeorm";
import { PrismaMariaDb } from "@prisma/adapter-mariadb";
import { PrismaPg } from "@prisma/adapter-pg";
import { mysqlTable, varchar } from "drizzle-orm/mysql-core";
import { drizzle as drizzleMysql } from "drizzle-orm/mysql2";
import { drizzle as drizzlePg } from "drizzle-orm/node-postgres";
import { pgTable, text } from "drizzle-orm/pg-core";
import { drizzle as drizzleProxy } from "drizzle-orm/pg-proxy";
import createKnex from "knex";
import mysql2 from "mysql2/promise";
import pg from "pg";
import { DataSource, EntitySchema } from "typeorm";
import { adapterContract } from "./adapter-contract.mjs";
import { PrismaClient as MysqlPrisma } from "./generated/mysql/client.mjs";
import { PrismaClient } from "./generated/postgresql/client.mjs";
import { ignore, insert, Site } from "./support.mjs";

const alpha = await Site.open("ALPHA");
const gamma = await Site.open("GAMMA");
const Item = new EntitySchema<{ id: string }>({ name: "ts_item", columns: { id: { type: "varchar", primary: true } } });
const dataSource = (site: Site) =>
    new DataSource({
        type: site.postgres ? "postgres" : "mariadb",
        url: site.url,
        entities: [Item],
        poolSize: 1,
        isolationLevel: "SERIALIZABLE",
    }).initialize();
const sources = new Map([
    [alpha, await dataSource(alpha)],
    [gamma, await dataSource(gamma)],
]);
const pgPool = () => new pg.Pool({ connectionString: alpha.url, max: 1 });
const mysqlPool = () => mysql2.createPool({ uri: gamma.url, connectionLimit: 1 });
after(() => Promise.all([alpha.close(), gamma.close()]));

async function savepoint<Db extends { query(sql: string): Promise<unknown> }>(
    db: Db,
    work: (db: Db) => Promise<unknown>,
) {
    await db.query("SAVEPOINT s");
    try {
        await work(db);
    } catch (error) {
        await db.query("ROLLBACK TO SAVEPOINT s");
        throw error;
    }
}

{
    const pool = pgPool();
    adapterContract("pg", alpha, {
        database: postgres(pool),
        add: (db, id) => db.query("INSERT INTO ts_item VALUES ($1)", [id]),
        raw: (db, sql) => db.query(sql),
        nested: savepoint,
        manualSavepoints: true,
        strays: [(id) => pool.query(insert(id))],
        close: () => pool.end(),
    });
}
{
    const pool = mysqlPool();
    adapterContract("mysql2", gamma, {
        database: mysql(pool),
        add: (db, id) => db.execute("INSERT INTO ts_item VALUES (?)", [id]),
        raw: (db, sql) => db.query(sql),
        nested: savepoint,
        manualSavepoints: true,
        strays: [(id) => pool.query(insert(id)), (id) => pool.execute(insert(id))],
        forbidden: [(db) => db.commit(), (db) => db.rollback(), (db) => db.beginTransaction(), (db) => db.end()],
        close: () => pool.end(),
    });
}
{
    const pool = pgPool();
    const item = pgTable("ts_item", { id: text() });
    const orm = drizzlePg(pool, { schema: { item } });
    adapterContract("Drizzle", alpha, {
        database: drizzle(orm),
        add: (db, id) =>
            db
                .insert(item)
                .values({ id })
                .then(() => db.query.item.findFirst()),
        raw: (db, sql) => db.execute(sql),
        nested: (db, work) => db.transaction(work),
        strays: [(id) => orm.insert(item).values({ id }), (id) => orm.transaction((db) => db.execute(insert(id)))],
        close: () => pool.end(),
    });
}
{
    const pool = mysqlPool();
    const item = mysqlTable("ts_item", { id: varchar({ length: 64 }) });
    const orm = drizzleMysql(pool);
    adapterContract("Drizzle", gamma, {
        database: drizzle(orm),
        add: (db, id) => db.insert(item).values({ id }),
        raw: (db, sql) => db.execute(sql),
        nested: (db, work) => db.transaction(work),
        strays: [(id) => orm.insert(item).values({ id })],
        close: () => pool.end(),
    });
}
for (const [site, source] of sources) {
    const builder = createKnex({
        client: site.postgres ? "pg" : "mysql2",
        connection: site.url,
        pool: { min: 0, max: 1 },
        log: { warn: ignore },
    });
    adapterContract("Knex", site, {
        database: knex(builder),
        add: (db, id) => builder("ts_item").insert({ id }).transacting(db),
        raw: (db, sql) => db.raw(sql),
        nested: (db, work) => db.transaction(work),
        strays: [
            (id) => builder("ts_item").insert({ id }),
            (id) => builder.transaction((db) => db("ts_item").insert({ id })),
        ],
        forbidden: [(db) => db.commit(), (db) => db.rollback(), (db) => db.executionPromise],
        close: () => builder.destroy(),
    });

    adapterContract("TypeORM", site, {
        database: typeorm(source),
        add: (db, id) => db.insert(Item, { id }).then(() => db.save(Item, { id: `${id}-saved` })),
        raw: (db, sql) => db.query(sql),
        nested: (db, work) => db.transaction(work),
        strays: [(id) => source.getRepository(Item).save({ id })],
        forbidden: [(db) => db.queryRunner?.commitTransaction(), (db) => db.queryRunner?.rollbackTransaction()],
        close: () => source.destroy(),
    });

    const base = site.postgres
        ? new PrismaClient({ adapter: new PrismaPg({ connectionString: site.url, max: 1 }) })
        : (new MysqlPrisma({ adapter: new PrismaMariaDb(`${site.url}?connectionLimit=1`) }) as unknown as PrismaClient);
    const extended = base.$extends({}) as unknown as PrismaClient;
    adapterContract("Prisma", site, {
        database: prisma(site.postgres ? extended : base),
        add: (db, id) => db.item.create({ data: { id } }),
        raw: (db, sql) => db.$executeRawUnsafe(sql),
        nested: (db, work) => db.$transaction(work),
        strays: [
            (id) => base.item.create({ data: { id } }),
            (id) => extended.$executeRawUnsafe(insert(id)),
            (id) => base.$transaction([base.item.create({ data: { id } })]),
            (id) => extended.$transaction((db) => db.item.create({ data: { id } })),
        ],
        close: () => base.$disconnect(),
    });
}

it("applies TypeORM's isolation level and its hooks before and after the commit", async (t) => {
    const source = await dataSource(alpha);
    t.after(() => source.destroy());
    const assent = alpha.assent(typeorm(source));
    await alpha.assertPresent(
        await assent.transaction(async ({ db, id }) => {
            assert.deepEqual(await db.query("SHOW transaction_isolation"), [{ transaction_isolation: "serializable" }]);
            source.subscribers.push({ beforeTransactionCommit: ({ manager }) => manager.insert(Item, { id }) });
            return id;
        }),
    );
    const found: boolean[] = [];
    source.subscribers.splice(0, Infinity, {
        async afterTransactionCommit({ manager, queryRunner }) {
            found.push(await manager.existsBy(Item, { id: queryRunner.data["id"] }));
        },
    });
    await assent.transaction(async ({ db, id }) => {
        await db.insert(Item, { id });
        db.queryRunner!.data["id"] = id;
    });
    assert.deepEqual(found, [true]);
});

it("explains a statement that MariaDB refuses because it would commit", async (t) => {
    const pool = mysqlPool();
    t.after(() => pool.end());
    await assert.rejects(
        gamma.assent(mysql(pool)).transaction(({ db }) => db.query("CREATE TABLE ts_refused (id int)")),
        { errno: 1399, message: /commit implicitly.*outside the transaction/ },
    );
});

it("explains a pooled connection that has an unfinished transaction, and discards it", async (t) => {
    const [postgresPool, mariadbPool] = [pgPool(), mysqlPool()];
    t.after(() => Promise.all([postgresPool.end(), mariadbPool.end()]));
    const cases: [Site, Pick<Assent<unknown>, "transaction">, (sql: string) => Promise<unknown>][] = [
        [alpha, alpha.assent(postgres(postgresPool)), (sql: string) => postgresPool.query(sql)],
        [gamma, gamma.assent(mysql(mariadbPool)), (sql: string) => mariadbPool.query(sql)],
    ];
    for (const [site, assent, query] of cases) {
        const id = randomUUID();
        await query("BEGIN");
        await query(insert(id));
        await assert.rejects(assent.transaction(ignore), /unfinished transaction/);
        await site.assertAbsent(id);
        await assent.transaction(ignore);
    }
});

it("aborts if a Prisma extension moves a query into a transaction of the global client", async (t) => {
    const base = new PrismaClient({ adapter: new PrismaPg({ connectionString: alpha.url }) });
    t.after(() => base.$disconnect());
    const extended = base.$extends({
        query: { item: { create: async ({ args, query }) => (await base.$transaction([query(args)]))[0] } },
    });
    const id = randomUUID();
    await assert.rejects(
        alpha.assent(prisma(extended)).transaction(({ db }) => db.item.create({ data: { id } })),
        { name: "UsageError", message: /extension.*on db/ },
    );
    await alpha.assertAbsent(id);
});

it("rejects unsupported drivers at startup", () => {
    assert.throws(() => postgres(new pg.Client() as never), UsageError);
    assert.throws(() => knex(createKnex({ client: "cockroachdb", connection: alpha.url })), UsageError);
    assert.throws(() => drizzle(drizzleProxy(async () => ({ rows: [] }))), UsageError);
    assert.throws(() => typeorm(new DataSource({ type: "cockroachdb", timeTravelQueries: false })), UsageError);
    for (const adapter of [postgres, mysql, knex, drizzle, typeorm, prisma])
        assert.throws(() => (adapter as (value: unknown) => unknown)({}), UsageError);
});
