// The same application in each framework, in the form that the manual shows. Its error handler responds with 200.
import type { IncomingMessage, RequestListener } from "node:http";
import { Assent, type BranchOptions } from "@assent/client";
import * as forExpress from "@assent/client/express";
import * as forFastify from "@assent/client/fastify";
import * as forHono from "@assent/client/hono";
import * as forKoa from "@assent/client/koa";
import * as forNest from "@assent/client/nestjs";
import { postgres, type PostgresDb } from "@assent/client/pg";
import { getRequestListener, type HttpBindings } from "@hono/node-server";
import Router from "@koa/router";
import { Controller, Module, Param, Post } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { ExpressAdapter } from "@nestjs/platform-express";
import { FastifyAdapter } from "@nestjs/platform-fastify";
import express, { type ErrorRequestHandler, type RequestHandler } from "express";
import createFastify, { type FastifyRequest, type preHandlerHookHandler } from "fastify";
import { type Context, Hono } from "hono";
import Koa from "koa";
import pg from "pg";
import { coordinator, serve, type Site } from "./support.mjs";

export interface Application {
    /** A callback-style middleware, which precedes both handlers. */
    middleware(request: IncomingMessage, next: () => void): void;
    /** Serves `POST /branch/:id` in a branch. */
    branch(id: string): Promise<unknown>;
    options: BranchOptions;
    /** Serves `POST /route/:id`, which is no branch. */
    route(id: string): Promise<unknown>;
}

type Framework = (assent: Assent<PostgresDb>, application: Application) => RequestListener | Promise<RequestListener>;

const FAILED = { code: "failed" };
const empty = () => ({});

const onExpress =
    (
        arrange: (
            middleware: RequestHandler,
            branch: (...before: RequestHandler[]) => RequestHandler,
        ) => RequestHandler[],
    ): Framework =>
    (assent, application) => {
        const middleware: RequestHandler = (request, _, next) => application.middleware(request, next);
        const handler =
            (name: "branch" | "route"): RequestHandler =>
            (request, response, next) =>
                void application[name](String(request.params["id"])).then(() => response.json({}), next);
        const branch = (...before: RequestHandler[]) =>
            forExpress.branch(assent, forExpress.controller(...before, handler("branch")), application.options);
        const hide: ErrorRequestHandler = (error, _, response, next) =>
            response.headersSent ? next(error) : void response.status(200).json(FAILED);
        return express()
            .use(forExpress.endpoints(assent))
            .post("/branch/:id", arrange(middleware, branch))
            .use("/route", express.Router().post("/:id", middleware, handler("route")))
            .use(hide);
    };

const onNest =
    (Adapter: typeof ExpressAdapter | typeof FastifyAdapter): Framework =>
    async (assent, application) => {
        @Controller()
        class Routes {
            @Post("branch/:id")
            @forNest.Branch(application.options)
            branch(@Param("id") id: string) {
                return application.branch(id).then(empty);
            }

            @Post("route/:id")
            route(@Param("id") id: string) {
                return application.route(id).then(empty);
            }
        }
        @Module({ controllers: [Routes], providers: [{ provide: Assent, useValue: assent }] })
        class Root {}

        const adapter = new Adapter();
        const app = await NestFactory.create(Root, adapter, { logger: false });
        if (adapter instanceof FastifyAdapter)
            adapter.getInstance().addContentTypeParser("*", (_, __, done) => done(null));
        app.useGlobalFilters({
            catch: (_, host) => void host.switchToHttp().getResponse().status(200).type("text/plain").send("Failed"),
        });
        app.use(forNest.endpoints(assent));
        app.use((request: IncomingMessage, _: unknown, next: () => void) => application.middleware(request, next));
        await app.init();
        if (adapter instanceof FastifyAdapter) await adapter.getInstance().ready();
        return (request, response) => app.getHttpServer().emit("request", request, response);
    };

export const frameworks = {
    Express: onExpress((middleware, branch) => [middleware, branch()]),
    "Express with middleware in a controller": onExpress((middleware, branch) => [branch(middleware)]),
    async Fastify(assent, { middleware, branch, options, route }) {
        const app = createFastify().addHook("onRequest", forFastify.endpoints(assent));
        const preHandler: preHandlerHookHandler = (request, _, done) => middleware(request.raw, done);
        const idOf = ({ params }: FastifyRequest) => (params as { id: string }).id;
        app.addContentTypeParser("*", (_, __, done) => done(null));
        app.setErrorHandler((_, __, reply) => reply.code(200).send(FAILED));
        app.post(
            "/branch/:id",
            { preHandler },
            forFastify.branch(assent, (request) => branch(idOf(request)).then(empty), options),
        );
        await app.post("/route/:id", { preHandler }, (request) => route(idOf(request)).then(empty)).ready();
        return app.routing;
    },
    Koa(assent, { middleware, branch, options, route }) {
        const router = new Router();
        router.post(
            "/branch/:id",
            forKoa.branch(assent, (ctx) => branch(ctx["params"].id!).then(empty), options),
        );
        router.post(
            "/route/:id",
            forKoa.endpoints(assent),
            async (ctx) => (ctx.body = await route(ctx.params["id"]!).then(empty)),
        );
        return new Koa()
            .use(forKoa.endpoints(assent))
            .use((ctx, next) => next().catch(() => Object.assign(ctx, { status: 200, body: FAILED })))
            .use((ctx, next) => new Promise((resolve) => middleware(ctx.req, () => resolve(next()))))
            .use(router.routes())
            .callback();
    },
    Hono(assent, { middleware, branch, options, route }) {
        const app = new Hono<{ Bindings: HttpBindings }>().onError((_, c) => c.json(FAILED, 200));
        app.use(forHono.endpoints(assent));
        app.use((c, next) => new Promise<void>((resolve) => middleware(c.env.incoming, () => resolve(next()))));
        app.post(
            "/branch/:id",
            forHono.branch(assent, (c: Context) => branch(c.req.param("id")!).then(empty), options),
        );
        app.post("/route/:id", forHono.endpoints(assent), async (c) =>
            c.json(await route(c.req.param("id")!).then(empty)),
        );
        return getRequestListener(app.fetch);
    },
    "NestJS on Express": onNest(ExpressAdapter),
    "NestJS on Fastify": onNest(FastifyAdapter),
} satisfies Record<string, Framework>;

/** Serves an application on a PostgreSQL database. */
export async function start(
    site: Site,
    framework: Framework,
    create: (assent: Assent<PostgresDb>, pool: pg.Pool) => Application,
) {
    const { url, close } = await serve((request, response) => listener(request, response));
    const pool = new pg.Pool({ connectionString: site.url });
    const participant = { ...site.participant, url };
    const assent = new Assent({ coordinators: coordinator, participant, database: postgres(pool) });
    const listener = await framework(assent, create(assent, pool));
    return { url, close: () => (close(), pool.end()) };
}
