import type { Database, Isolation } from "./database.js";
import { UsageError } from "./errors.js";

export interface AssentOptions<Db> {
    /** The base URLs of the coordinators, as an array or separated by commas. */
    coordinators: string | readonly string[];
    /** Required with `database`. */
    participant?: {
        /** The participant ID of the database. */
        id: string;
        /** The base URL at which the coordinators reach the database's resolver. Transactions need it. */
        resolver?: string | undefined;
        /** The base URL at which the coordinators reach this service. Saga steps need it. */
        url?: string | undefined;
        /**
         * The scheme, host and port at which callers and coordinators reach this process and no other. With it and the
         * middleware `endpoints`, the service accepts any number of calls in a transaction.
         */
        instanceUrl?: string | undefined;
        /** How many transactions may keep a connection between their calls. The default is the pool's size minus 2. */
        maxHeldBranches?: number | undefined;
    };
    /** An adapter for the application's database library, such as `postgres(pool)`. */
    database?: Database<Db>;
    /** The name of the service, which is the scope of its idempotency keys. The default is the participant ID. */
    name?: string | undefined;
    /**
     * The hosts that take part in transactions and sagas, as an array or separated by commas: names, patterns with `*`,
     * IP addresses and CIDR ranges, each with an optional port. A call to another host stays outside. Without this
     * option, only loopback takes part, and any other call in a transaction or saga is refused.
     */
    propagationHosts?: string | readonly string[] | undefined;
    /** The bearer credential for the coordinators. A function is called for each request. */
    secret?: string | (() => string | Promise<string>) | undefined;
}

export interface BranchOptions {
    /** The isolation level of the work in this service's database. */
    isolation?: Isolation | undefined;
    /**
     * How to serve a call without a transaction. The default, "refuse", responds with 428. "local" runs the handler in
     * one local transaction. "plain" runs it on the pool, where its own statements and transactions commit at once.
     */
    outside?: "refuse" | "local" | "plain" | undefined;
}

export interface TransactionOptions extends Pick<BranchOptions, "isolation"> {
    /** Milliseconds, or a duration such as `"10s"`. The default is 30 seconds. */
    timeout?: number | string | undefined;
    /** How long to retry a commit request whose outcome is unknown. The default is 30 seconds. */
    commitTimeout?: number | string | undefined;
    /** Makes the work commit at most once, however often it is retried. */
    idempotencyKey?: string | number | undefined;
    /** A description of the input. A retry with the same key and another fingerprint is rejected. */
    fingerprint?: string | undefined;
    /** Stores the callback's result with the key in the service's database, so that a repeated call returns it. */
    storeResult?: boolean | undefined;
    protocol?: "TWO_PHASE" | "PAXOS_COMMIT" | undefined;
    name?: string | undefined;
    labels?: Record<string, string | number | boolean> | undefined;
}

export interface SagaOptions {
    /** The name that operators see. The default is the name of the service. */
    name?: string | undefined;
    /** A business key by which operators find the saga, such as an order number. It need not be unique. */
    key?: string | number | undefined;
    /** The time after which the coordinator cancels the saga. The default is 5 minutes. */
    timeout?: number | string | undefined;
}

/** The part of the Standard Schema interface that the client uses. Zod, Valibot and ArkType implement it. */
export interface Schema<Output> {
    readonly "~standard": { validate(value: unknown): Validation<Output> | Promise<Validation<Output>> };
}

type Validation<Output> =
    | { value: Output; issues?: undefined }
    | { issues: readonly { message: string; path?: readonly (PropertyKey | { key: PropertyKey })[] | undefined }[] };

/** A step of a saga. Each of `run` and `compensate` has a local transaction, which commits when it returns. */
export interface StepDefinition<Db, Argument, Result> extends Pick<BranchOptions, "isolation"> {
    run(argument: Argument, db: Db): Result | PromiseLike<Result>;
    /** Undoes the step, with its stored argument and result. It is retried until it commits. */
    compensate(argument: Argument, result: Result, db: Db): unknown;
    /** Distinguishes the calls of a step that runs several times in one saga. */
    key?(argument: Argument): string | number | bigint;
    /**
     * Parses the argument for `run`, and its record for `compensate`. The fields that it strips are not stored. A record
     * that it rejects waits for another release.
     */
    argumentSchema?: Schema<Argument> | undefined;
    /** Parses the stored result for `compensate`. A result that it rejects or strips rolls the step back. */
    resultSchema?: Schema<Result> | undefined;
    /**
     * Stands in for the schema of an argument or a result that has fields. Begin with 1, and raise it when you rename or
     * remove a field. A record of another version waits for a release that has its version or a schema.
     */
    version?: number | undefined;
    /** Whether a call without a saga fails with 428, which is the default, or runs and is never compensated. */
    outside?: "refuse" | "local" | undefined;
    /** The time limit of each transaction. The default is 30 seconds. */
    timeout?: number | string | undefined;
}

export const DEFAULT_TIMEOUT = 30_000;
export const MAX_TIMEOUT = 86_400_000;
export const PARTICIPANT_ID = /^[\w.-]{1,64}$/;
export const TRANSACTION_ID = /^[0-9a-v]{40}$/;

export function rejectUnknown<T extends object>(options: T, known: (keyof T & string)[]): void {
    const unknown = Object.keys(options).find((key) => !(known as string[]).includes(key));
    if (unknown !== undefined)
        throw new UsageError(`Unknown option "${unknown}". The options are: ${known.join(", ")}.`);
}

/** Converts an ISO 8601 duration to milliseconds, or returns NaN. */
export function isoMillis(text: string): number {
    const match = /^P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/i.exec(text);
    if (!match) return NaN;
    return [86_400, 3600, 60, 1].reduce((sum, unit, index) => sum + unit * 1000 * Number(match[index + 1] ?? 0), 0);
}

export function isoDuration(millis: number): string {
    return `PT${Math.max(1, Math.round(millis)) / 1000}S`;
}

export function duration(option: string, value: number | string = DEFAULT_TIMEOUT): number {
    const units: Record<string, number> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };
    const [, amount, unit = ""] = /^([\d.]+) ?(ms|s|m|h)$/.exec(String(value)) ?? [];
    const millis = typeof value === "number" ? value : Number(amount) * (units[unit] ?? NaN) || isoMillis(value);
    if (millis >= 100 && millis <= MAX_TIMEOUT) return millis;
    throw new UsageError(`${option} is ${value}. Give 100 ms to 24 hours, as milliseconds or as text such as "10s".`);
}

export function baseUrl(option: string, value: string): string {
    const url = URL.canParse(value) ? new URL(value) : undefined;
    if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password || url.search || url.hash) {
        // The value can contain a password or a token.
        throw new UsageError(`${option} needs a URL such as http://host:8080, without credentials or a query.`);
    }
    return url.href.replace(/\/+$/, "");
}

/** Returns the allowed value that `value` spells, in any letter case and with any separators. */
export function oneOf<T extends string>(option: string, value: string, allowed: readonly T[]): T {
    const letters = (text: string) => String(text).replace(/[-_ ]/g, "").toLowerCase();
    const found = allowed.find((candidate) => letters(candidate) === letters(value));
    if (found === undefined) throw new UsageError(`${option} is "${value}". Use one of: ${allowed.join(", ")}.`);
    return found;
}
