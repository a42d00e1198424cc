import type { Database } from "../api/database.js";
import { UsageError } from "../api/errors.js";
import { type AssentOptions, baseUrl, PARTICIPANT_ID, rejectUnknown } from "../api/options.js";
import type { Connection } from "./connection.js";
import type { Dialect } from "./dialects.js";
import type { KeyRow } from "../scope/key-row.js";

export const BRANCHES_PATH = "/assent/v1/branches";
export const HOLDER_PATH = "/assent/v1/held-branches";

/** The default of every supported library. */
const DEFAULT_POOL_SIZE = 10;
/** The connections that held branches leave to other work by default. */
const SPARE_CONNECTIONS = 2;

/** The configuration of a process that holds its branches between calls. */
export interface Holding {
    endpoint: string;
    limit: number;
}

/** The validated configuration of a service that has a database. */
export interface Participant<Db> {
    id: string;
    /** The endpoint of the resolver, or empty for a service that has only saga steps. */
    endpoint: string;
    /** The base URL of the callbacks of saga steps. */
    url: string | undefined;
    holding: Holding | undefined;
    database: Database<Db>;
    /** Replaces the statements of a branch in a unit test. */
    dialect?: (connection: Connection<unknown>, transaction: string, participant: string, postgres: boolean) => Dialect;
    /** Replaces the table of idempotency keys in a unit test. */
    findKey?: (key: string) => KeyRow | undefined;
}

/** Validates the options `participant` and `database`. A service without a database has neither. */
export function participantOf<Db>({ participant, database }: AssentOptions<Db>): Participant<Db> | undefined {
    if (!participant && !database) return undefined;
    if (typeof database?.borrow !== "function")
        throw new UsageError("database must be an adapter, such as postgres(pool) from @assent/client/pg.");
    if (typeof participant !== "object")
        throw new UsageError("database also needs participant: { id, resolver }, or { id, url } for sagas.");
    rejectUnknown(participant, ["id", "resolver", "url", "instanceUrl", "maxHeldBranches"]);
    const { id, resolver, url } = participant;
    if (typeof id !== "string" || !PARTICIPANT_ID.test(id))
        throw new UsageError(`participant.id is "${id}". Use 1 to 64 letters, digits, dots, hyphens or underscores.`);
    if (resolver === undefined && url === undefined)
        throw new UsageError("Set participant.resolver for transactions, or participant.url for saga steps.");
    const base = resolver === undefined ? "" : baseUrl("participant.resolver", resolver);
    const endpoint = !base || base.endsWith(BRANCHES_PATH) ? base : base + BRANCHES_PATH;
    const holding = holdingOf(participant, database);
    return { id, database, endpoint, holding, url: url === undefined ? undefined : baseUrl("participant.url", url) };
}

function holdingOf(
    { resolver, instanceUrl, maxHeldBranches }: NonNullable<AssentOptions<unknown>["participant"]>,
    { poolSize }: Database<unknown>,
): Holding | undefined {
    if (instanceUrl === undefined) return undefined;
    if (resolver === undefined) throw new UsageError("participant.instanceUrl also needs participant.resolver.");
    const url = baseUrl("participant.instanceUrl", instanceUrl);
    if (url !== new URL(url).origin)
        throw new UsageError(`participant.instanceUrl is "${url}". Give only a scheme, a host and a port.`);
    const limit = maxHeldBranches ?? Math.max(1, (poolSize || DEFAULT_POOL_SIZE) - SPARE_CONNECTIONS);
    if (maxHeldBranches !== undefined && !(Number.isInteger(limit) && limit > 0 && limit < (poolSize || Infinity)))
        throw new UsageError(`participant.maxHeldBranches is ${limit}. Give a positive integer below the pool's size.`);
    return { endpoint: url + HOLDER_PATH, limit };
}
