import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, describe, it } from "node:test";
import { Assent } from "@assent/client";
import { drizzle } from "@assent/client/drizzle";
import { branch as honoBranch } from "@assent/client/hono";
import { branch as koaBranch } from "@assent/client/koa";
import { Branch } from "@assent/client/nestjs";
import { prisma } from "@assent/client/prisma";
import { typeorm } from "@assent/client/typeorm";
import { getRequestListener } from "@hono/node-server";
import { type ArgumentsHost, Controller, HttpException, Module, Param, Post, Res } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { InjectRepository, TypeOrmModule } from "@nestjs/typeorm";
import { PrismaPg } from "@prisma/adapter-pg";
import { drizzle as drizzlePg } from "drizzle-orm/node-postgres";
import { pgTable, text } from "drizzle-orm/pg-core";
import type { Response } from "express";
import { Hono } from "hono";
import Koa from "koa";
import { DataSource, type EntityManager, EntitySchema, Repository } from "typeorm";
import { PrismaClient } from "./generated/postgresql/client.mjs";
import { coordinator, POST, serve, Site } from "./support.mjs";

// Each application has an error handler that reports success, and writes through an injected repository.

const site = await Site.open("BETA");
const initiator = new Assent({ coordinators: coordinator });
const Item = new EntitySchema<{ id: string }>({ name: "ts_item", columns: { id: { type: "varchar", primary: true } } });

@Controller()
class Items {
    constructor(
        @InjectRepository(Item) private readonly items: Repository<{ id: string }>,
        private readonly assent: Assent<EntityManager>,
    ) {}

    /** Returns the status that the route sets. */
    async add(mode: string): Promise<number> {
        await this.items.save({ id: this.assent.current!.id });
        if (mode === "throw") throw new HttpException("Declined", 402);
        return Number(mode);
    }

    @Post(":mode")
    @Branch()
    async route(@Param("mode") mode: string, @Res({ passthrough: true }) response: Response) {
        response.status(await this.add(mode));
    }
}

@Module({
    imports: [
        TypeOrmModule.forRoot({ type: "postgres", url: site.url, entities: [Item] }),
        TypeOrmModule.forFeature([Item]),
    ],
    controllers: [Items],
    providers: [
        {
            provide: Assent,
            inject: [DataSource],
            useFactory: (source: DataSource) => site.assent(typeorm(source, { ambient: true })),
        },
    ],
})
class Application {}

const nest = await NestFactory.create(Application, { logger: false, forceCloseConnections: true });
nest.useGlobalFilters({
    catch: (_, host: ArgumentsHost) => host.switchToHttp().getResponse<Response>().status(200).json({}),
});
await nest.listen(0, "127.0.0.1");
const [assent, items] = [nest.get(Assent), nest.get(Items)];

const koa = new Koa()
    .use((ctx, next) => next().catch(() => Object.assign(ctx, { status: 200, body: {} })))
    .use(koaBranch(assent, async (ctx) => void (ctx.status = await items.add(ctx.path.slice(1)))));
const hono = new Hono()
    .onError((_, c) => c.json({}, 200))
    .post(
        "/:mode",
        honoBranch(assent, async (c) => c.json({}, (await items.add(c.req.path.slice(1))) as 200)),
    );
const [koaServer, honoServer] = [await serve(koa.callback()), await serve(getRequestListener(hono.fetch))];
const urls = { NestJS: await nest.getUrl(), Koa: koaServer.url, Hono: honoServer.url };
after(() => Promise.all([nest.close(), koaServer.close(), honoServer.close(), site.close()]));

for (const [name, url] of Object.entries(urls)) {
    describe(name, { timeout: 120_000 }, () => {
        it("rolls back only the concurrent requests that fail, and reports no success for them", () =>
            Promise.all(
                Object.entries({ 201: 201, 200: 200, 404: 404, throw: 500 }).map(async ([mode, expected]) => {
                    // The call is optional, so that the called service alone decides whether its work commits.
                    const { id, status } = await initiator.transaction(async ({ id, fetch }) => ({
                        id,
                        status: (await fetch(`${url}/${mode}`, { ...POST, optional: true })).status,
                    }));
                    assert.equal(status, expected);
                    await (status < 400 ? site.assertPresent(id) : site.assertAbsent(id));
                }),
            ).then(() => {}));
    });
}

it("runs an injected repository in the transaction of an initiator", async () => {
    await site.assertPresent(await assent.transaction(({ id }) => items.add("200").then(() => id)));
    let id = "";
    await assert.rejects(
        assent.transaction((tx) => ((id = tx.id), items.add("throw"))),
        /Declined/,
    );
    await site.assertAbsent(id);
});

for (const [condition, providers, expected] of [
    ["missing", [], /dependencies of the @Branch\(\) interceptor.*Assent/],
    ["the bare class", [Assent], /useFactory/],
] as const) {
    it(`names the cause if NestJS's provider for Assent is ${condition}`, async () => {
        @Controller()
        class Routes {
            @Post()
            @Branch()
            route() {}
        }

        @Module({ controllers: [Routes], providers: [...providers] })
        class Incomplete {}

        await assert.rejects(
            NestFactory.createApplicationContext(Incomplete, { logger: false, abortOnError: false }),
            expected,
        );
    });
}

async function assertProviderJoins<Db>(assent: Assent<Db>, add: (db: Db, id: string) => PromiseLike<unknown>) {
    @Module({
        providers: [
            { provide: Assent, useValue: assent },
            { provide: "DB", inject: [Assent], useFactory: (assent: Assent<Db>) => assent.db },
        ],
    })
    class Providers {}

    const db = (await NestFactory.createApplicationContext(Providers, { logger: false, abortOnError: false })).get<Db>(
        "DB",
    );
    const [kept, undone, alone] = [randomUUID(), randomUUID(), randomUUID()];
    await assent.transaction(() => add(db, kept));
    await assert.rejects(
        assent.transaction(() => add(db, undone).then(() => Promise.reject(new Error("Declined")))),
        /Declined/,
    );
    await add(db, alone);
    await Promise.all([site.assertPresent(kept), site.assertAbsent(undone), site.assertPresent(alone)]);
}

it("runs a Prisma provider in the current transaction, and on the pool outside one", async (t) => {
    const client = new PrismaClient({ adapter: new PrismaPg({ connectionString: site.url }) });
    t.after(() => client.$disconnect());
    await assertProviderJoins(site.assent(prisma(client)), (db, id) => db.item.create({ data: { id } }));
});

it("runs a Drizzle provider in the current transaction, and on the pool outside one", async (t) => {
    const orm = drizzlePg(site.url);
    t.after(() => orm.$client.end());
    const item = pgTable("ts_item", { id: text() });
    await assertProviderJoins(site.assent(drizzle(orm)), (db, id) => db.insert(item).values({ id }));
});
