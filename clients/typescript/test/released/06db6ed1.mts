// The public API of release 06db6ed1. The compiler checks that the current package is compatible with it, when it
// builds the tests. Nothing imports this file. Do not edit it to accept a change.
import type { IncomingMessage, ServerResponse } from "node:http";
import * as client from "@assent/client";
import { drizzle } from "@assent/client/drizzle";
import { branch as expressBranch } from "@assent/client/express";
import { branch as fastifyBranch } from "@assent/client/fastify";
import { knex } from "@assent/client/knex";
import { mysql } from "@assent/client/mysql2";
import { postgres } from "@assent/client/pg";
import { prisma, type PrismaTransaction } from "@assent/client/prisma";
import { typeorm } from "@assent/client/typeorm";
import type * as express from "express";
import type { FastifyReply, FastifyRequest, RouteGenericInterface } from "fastify";
import type { Knex } from "knex";
import type { Pool as CallbackPool } from "mysql2";
import type { Connection, Pool as PromisePool } from "mysql2/promise";
import type { ClientBase, Pool } from "pg";
import type { DataSource, EntityManager } from "typeorm";

/** Compiles only if a value of the first type can be used as the second. */
type Assignable<From extends To, To> = [From, To];

/** Also requires every property to exist, because an optional one could otherwise be removed unnoticed. */
type Accepted<Released extends Current, Current, Keys extends keyof Current> = [Released, Keys];

// Types that applications pass in

type Isolation = "read uncommitted" | "read committed" | "repeatable read" | "serializable";

interface AssentOptions<Db> {
    coordinators: string | readonly string[];
    participant?: { id: string; resolver: string };
    database?: client.Database<Db>;
    name?: string | undefined;
    secret?: string | (() => string | Promise<string>) | undefined;
}

interface BranchOptions {
    isolation?: Isolation | undefined;
}

interface TransactionOptions extends BranchOptions {
    timeout?: number | string | undefined;
    commitTimeout?: number | string | undefined;
    idempotencyKey?: string | number | undefined;
    fingerprint?: string | undefined;
    protocol?: "TWO_PHASE" | "PAXOS_COMMIT" | undefined;
    name?: string | undefined;
    labels?: Record<string, string | number | boolean> | undefined;
}

interface CallInit extends RequestInit {
    optional?: boolean;
}

interface Database<Db> {
    readonly driver: "pg" | "mysql2" | "mariadb";
    readonly isolation?: string | undefined;
    watch: (check: (hint?: string) => void) => void;
    borrow: () => Promise<Lease<Db>>;
}

interface Lease<Db> {
    readonly connection: object;
    open: (guarded: object, misuse: (message: string) => Error) => Db | Promise<Db>;
    onAbandon?: (listener: (error: unknown, canceling?: boolean) => void) => void;
    flush?: () => Promise<void>;
    release: (closed: boolean) => unknown;
}

// Types that applications receive

interface Transaction<Db> {
    readonly id: string;
    readonly db: Db;
    readonly fetch: (input: string | URL | Request, init?: CallInit) => Promise<Response>;
}

interface AbortReason {
    code: string;
    branch?: string | null;
    message?: string | null;
}

type Work<Db, T> = (tx: Transaction<Db>) => T | PromiseLike<T>;

interface Assent<Db> {
    transaction: {
        <T>(work: Work<Db, T>): Promise<T>;
        <T>(options: TransactionOptions, work: Work<Db, T>): Promise<T>;
    };
    branch: <T>(
        request: IncomingMessage,
        response: ServerResponse,
        work: Work<Db, T>,
        options?: BranchOptions,
    ) => Promise<T>;
    outside: <T>(work: () => T | PromiseLike<T>) => Promise<T>;
}

type Sample = { sample: true };
type CurrentLease = Awaited<ReturnType<client.Database<Sample>["borrow"]>>;

export type Types = [
    Assignable<Isolation, client.Isolation>,
    Accepted<AssentOptions<Sample>, client.AssentOptions<Sample>, keyof AssentOptions<Sample>>,
    Accepted<BranchOptions, client.BranchOptions, keyof BranchOptions>,
    Accepted<TransactionOptions, client.TransactionOptions, keyof TransactionOptions>,
    Accepted<CallInit, client.CallInit, keyof CallInit>,
    Accepted<Database<Sample>, client.Database<Sample>, keyof Database<Sample>>,
    Accepted<Lease<Sample>, CurrentLease, keyof Lease<Sample>>,
    Accepted<AbortReason, client.AbortReason, keyof AbortReason>,
    Assignable<client.AbortReason, AbortReason>,
    Assignable<client.Transaction<Sample>, Transaction<Sample>>,
    Assignable<client.Assent, Assent<undefined>>,
    Assignable<PrismaTransaction<Sample & { $connect: unknown }>, Sample>,
];

// Classes

type PlainError = new (message?: string, options?: ErrorOptions) => client.AssentError;
type TransactionError = client.AssentError & { readonly transactionId: string };

export const classes: {
    Assent: new <Db = undefined>(options: AssentOptions<Db>) => Assent<Db>;
    AssentError: new (message?: string, options?: ErrorOptions) => Error;
    UsageError: PlainError;
    CoordinatorUnavailableError: PlainError;
    CoordinatorRefusedError: new (code: string, message: string) => client.AssentError & { readonly code: string };
    BranchRejectedError: new (
        status: number,
        code: string,
        message: string,
        options?: ErrorOptions,
    ) => client.AssentError & { readonly status: number; readonly code: string };
    TransactionAbortedError: new (
        transactionId: string,
        reason: AbortReason,
        options?: ErrorOptions,
    ) => TransactionError & { readonly reason: AbortReason };
    OutcomeUnknownError: new (transactionId: string, options?: ErrorOptions) => TransactionError;
    TransactionAlreadyCommittedError: new (transactionId: string) => TransactionError;
    TransactionInProgressError: new (transactionId: string, options?: ErrorOptions) => TransactionError;
    HeuristicOutcomeError: new (transactionId: string, detail: string, options?: ErrorOptions) => TransactionError;
} = client;

/** The compiler compares overloaded methods loosely, so each overload is also called. */
export function callOverloads(
    assent: client.Assent<Sample>,
    options: TransactionOptions,
    work: Work<Sample, number>,
): Promise<number>[] {
    return [assent.transaction(work), assent.transaction(options, work)];
}

// The other entry points

export const functions: {
    postgres: (pool: Pool) => client.Database<ClientBase>;
    mysql: (pool: PromisePool | CallbackPool) => client.Database<Connection>;
    knex: (instance: Knex) => client.Database<Knex.Transaction>;
    typeorm: (source: DataSource) => client.Database<EntityManager>;
    drizzle: <Tx>(instance: {
        transaction(callback: (tx: Tx) => Promise<unknown>): Promise<unknown>;
    }) => client.Database<Tx>;
    prisma: <Client extends { $connect(): Promise<void> }>(
        instance: Client,
    ) => client.Database<Omit<Client, "$connect" | "$disconnect" | "$on" | "$use" | "$extends">>;
    expressBranch: <Db, Params = Record<string, string>>(
        assent: client.Assent<Db>,
        handler: (
            request: express.Request<Params>,
            db: Db,
            tx: Transaction<Db> & { response: express.Response },
        ) => unknown,
        options?: BranchOptions,
    ) => express.RequestHandler<Params>;
    fastifyBranch: <Db, Route extends RouteGenericInterface = RouteGenericInterface>(
        assent: client.Assent<Db>,
        handler: (request: FastifyRequest<Route>, db: Db, tx: Transaction<Db> & { reply: FastifyReply }) => unknown,
        options?: BranchOptions,
    ) => (request: FastifyRequest<Route>, reply: FastifyReply) => Promise<void>;
} = { postgres, mysql, knex, typeorm, drizzle, prisma, expressBranch, fastifyBranch };
