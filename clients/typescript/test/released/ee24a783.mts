// What release ee24a783 added to the public API of 6bdd67f4. The compiler checks that the current package is
// compatible with it, when it builds the tests. Nothing imports this file. Do not edit it to accept a change.
import type { IncomingMessage, ServerResponse } from "node:http";
import * as client from "@assent/client";
import { controller, sagas as expressSagas } from "@assent/client/express";
import { branch as fastifyBranch, sagas as fastifySagas } from "@assent/client/fastify";
import { sagas as honoSagas } from "@assent/client/hono";
import { sagas as koaSagas } from "@assent/client/koa";
import { mysql, type MySqlDb } from "@assent/client/mysql2";
import { sagas as nestSagas } from "@assent/client/nestjs";
import { postgres, type PostgresDb } from "@assent/client/pg";
import type * as express from "express";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import type { Context as HonoContext } from "hono";
import type { Context as KoaContext } from "koa";
import type { Pool as CallbackPool } from "mysql2";
import type { Connection, Pool as PromisePool } from "mysql2/promise";
import type { ClientBase, Pool } from "pg";

/** Compiles only if a value of the first type can be used as the second. */
type Assignable<From extends To, To> = [From, To];

/** Also requires every property to exist, because an optional one could otherwise be removed unnoticed. */
type Accepted<Released extends Current, Current, Keys extends keyof Current> = [Released, Keys];

type Sample = { sample: true };

// Types that applications pass in

interface Participant {
    id: string;
    resolver?: string | undefined;
    url?: string | undefined;
}

interface SagaOptions {
    name?: string | undefined;
    key?: string | number | undefined;
    timeout?: number | string | undefined;
}

interface StepDefinition<Db, Argument, Result> {
    run: (argument: Argument, db: Db) => Result | PromiseLike<Result>;
    compensate: (argument: Argument, result: Result, db: Db) => unknown;
    key?: (argument: Argument) => string | number | bigint;
    timeout?: number | string | undefined;
    isolation?: "read uncommitted" | "read committed" | "repeatable read" | "serializable" | undefined;
}

type SampleStep = StepDefinition<Sample, string, number>;

export type Arguments = [
    Accepted<Participant, NonNullable<client.AssentOptions<Sample>["participant"]>, keyof Participant>,
    Assignable<"refuse" | "local" | undefined, client.BranchOptions["outside"]>,
    Accepted<SagaOptions, client.SagaOptions, keyof SagaOptions>,
    Accepted<SampleStep, client.StepDefinition<Sample, string, number>, keyof SampleStep>,
];

// Types that applications receive

type Fetch = (input: string | URL | Request, init?: client.CallInit) => Promise<Response>;

interface Saga {
    readonly id: string;
    readonly fetch: Fetch;
}

interface Assent<Db> {
    readonly fetch: Fetch;
    saga: {
        <T>(work: (saga: Saga) => T | PromiseLike<T>): Promise<T>;
        <T>(options: SagaOptions, work: (saga: Saga) => T | PromiseLike<T>): Promise<T>;
    };
    step: <Argument = void, Result = unknown>(
        name: string,
        definition: StepDefinition<Db, Argument, Result>,
    ) => (argument: Argument) => Promise<Result>;
    afterCommit: (hook: () => unknown) => void;
}

type Lease = Awaited<ReturnType<client.Database<Sample>["borrow"]>>;

export type Results = [
    Assignable<client.Saga, Saga>,
    Assignable<client.Assent<Sample>, Assent<Sample>>,
    Assignable<PostgresDb, Pick<Pool, "connect"> & ClientBase>,
    Assignable<MySqlDb, Connection & Pick<PromisePool, "getConnection" | "releaseConnection">>,
    Assignable<[level: string, exact: boolean], Parameters<Parameters<Lease["open"]>[2]>>,
];

/** The compiler compares overloaded methods loosely, so each overload is also called. */
export function callOverloads(assent: client.Assent<Sample>, options: SagaOptions): Promise<string>[] {
    return [assent.saga((saga) => saga.id), assent.saga(options, (saga) => saga.id)];
}

// Classes

type SagaError = client.AssentError & { readonly sagaId: string };

export const classes: {
    PermanentCompensationError: new (message?: string, options?: ErrorOptions) => client.AssentError;
    SagaCancelledError: new (sagaId: string, reason: string, options?: ErrorOptions) => SagaError;
    SagaOutcomeUnknownError: new (sagaId: string, options?: ErrorOptions) => SagaError;
} = client;

// Functions

type Sagas<Middleware> = (...instances: client.Assent<unknown>[]) => Middleware;
type NodeMiddleware = (request: IncomingMessage, response: ServerResponse, next: () => void) => void;

export const functions: {
    postgres: (pool: Pool) => client.Database<PostgresDb>;
    mysql: (pool: PromisePool | CallbackPool) => client.Database<MySqlDb>;
    controller: <Params = Record<string, string>>(
        ...handlers: express.RequestHandler<Params>[]
    ) => (request: express.Request<Params>, db: unknown, tx: { response: express.Response }) => Promise<void>;
    fastifyBranch: <Db>(
        assent: client.Assent<Db>,
        handler: (this: FastifyInstance, request: FastifyRequest, db: Db) => unknown,
    ) => (request: FastifyRequest, reply: FastifyReply) => Promise<void>;
    expressSagas: Sagas<NodeMiddleware>;
    nestSagas: Sagas<NodeMiddleware>;
    fastifySagas: Sagas<(request: FastifyRequest, reply: FastifyReply, done: () => void) => void>;
    honoSagas: Sagas<(context: HonoContext, next: () => Promise<void>) => Promise<void>>;
    koaSagas: Sagas<(context: KoaContext, next: () => Promise<unknown>) => Promise<unknown>>;
} = { postgres, mysql, controller, fastifyBranch, expressSagas, nestSagas, fastifySagas, honoSagas, koaSagas };
