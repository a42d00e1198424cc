import { AsyncLocalStorage } from "node:async_hooks";
import type { Ambient, BorrowedConnection, Check, Database, RejectWrite } from "../api/database.js";
import { UsageError } from "../api/errors.js";
import { MAX_TIMEOUT } from "../api/options.js";
import { BEGIN_READ } from "../database/pool-reads.js";
import { mayOnlyRead } from "../database/statements.js";
import { checkBefore, replace } from "../support/intercept.js";

/** The client of an interactive transaction. */
export type PrismaTransaction<Client> = Omit<Client, "$connect" | "$disconnect" | "$on" | "$use" | "$extends">;

const EXTENSION =
    "This includes its $transaction and the result of $extends, so extend the client before you pass it to prisma(). " +
    "If an extension uses the global client, omit it there, and run its statements on db.";

/** The kind of a transaction with a callback, such as that of a branch. */
const INTERACTIVE = "itx";
const READ_ACTIONS = /^(?:find|count$|aggregate$|groupBy$)/;
/** The codes with which PostgreSQL and MariaDB reject a write in a read-only transaction. */
const REFUSED_WRITE = ["25006", "1792"];

interface PrismaRequest {
    action: string;
    transaction?: { kind: string };
}

interface DriverTransaction {
    /** With `usePhantomQuery`, Prisma sends no COMMIT or ROLLBACK of its own, and only calls the methods. */
    options: { usePhantomQuery: boolean };
    queryRaw(query: object): Promise<unknown>;
    executeRaw(query: object): Promise<unknown>;
    commit(): Promise<void>;
}

/** The members of a Prisma client that this adapter needs. `_originalClient` is the client without extensions. */
interface Internals {
    _engineConfig?: {
        adapter?: { adapterName: string; config?: { max?: number } };
        transactionOptions?: { isolationLevel?: string };
    };
    _originalClient?: { _request?: unknown; _executeRequest?: unknown; _engine?: object };
    $transaction(callback: (tx: never) => Promise<void>, options: object): Promise<void>;
}

/** Prisma's wrapper of the pool, which it creates when it connects. */
interface DriverAdapter {
    startTransaction(): Promise<DriverTransaction>;
    underlyingDriver(): Record<"connect" | "getConnection", () => Promise<{ info: object; release(): unknown }>> & {
        on(event: "acquire", listener: (connection: MariaDbConnection) => void): void;
    };
}

/** A connection inside the pool of the driver `mariadb`. A borrower receives a wrapper that has the same `info`. */
interface MariaDbConnection {
    info: object;
    forceEnd?(options: null, resolve: () => void, reject: () => void): void;
}

/**
 * Carries a branch's connection to the driver adapter. `open` starts a `$transaction`, the replaced `startTransaction`
 * takes the connection out of this array, and the transaction's callback waits until `release`.
 */
type Handover = AsyncLocalStorage<object[]>;

/** Has a value while a callback's raw query passes from the global client to the driver adapter. */
type RawRead = AsyncLocalStorage<RejectWrite | undefined>;

const ignore = () => {};

/**
 * Adapts a Prisma client that uses `@prisma/adapter-pg` or `@prisma/adapter-mariadb`. Call it before the client
 * connects. In a transaction, `db` is the client of an interactive transaction.
 *
 * @example
 * const client = new PrismaClient({ adapter: new PrismaPg({ connectionString }) });
 * const assent = new Assent({ coordinators, participant, database: prisma(client) });
 */
export function prisma<Client extends { $connect(): Promise<void> }>(
    client: Client,
): Database<PrismaTransaction<Client>> {
    const internals = client as unknown as Internals;
    const factory = internals?._engineConfig?.adapter;
    const root = internals?._originalClient;
    const engine = root?._engine;
    const driver = factory?.adapterName.replace("@prisma/adapter-", "");
    if (!factory || !engine || !root._request || !root._executeRequest || (driver !== "pg" && driver !== "mariadb")) {
        throw new UsageError(
            `prisma() needs a Prisma 7 client with @prisma/adapter-pg or @prisma/adapter-mariadb. Its adapter is ${driver}.`,
        );
    }
    const handover: Handover = new AsyncLocalStorage();
    const rawRead: RawRead = new AsyncLocalStorage();
    const pooled = new WeakMap<object, MariaDbConnection>();
    let adapter: DriverAdapter | undefined;
    // Library internals: the adapter factory's connect, and forceEnd of a mariadb connection.
    replace(factory, "connect", (connect) => async () => {
        const connected = (await connect.call(factory)) as DriverAdapter;
        acceptHandover(connected, handover);
        restrictRawReads(connected, rawRead, driver === "pg");
        if (driver === "mariadb") connected.underlyingDriver().on("acquire", (inner) => pooled.set(inner.info, inner));
        return (adapter = connected);
    });
    return {
        driver,
        isolation: internals._engineConfig?.transactionOptions?.isolationLevel,
        poolSize: factory.config?.max,
        shared: client,
        watch(check, ambient) {
            rejectGlobalWrites(root, engine, check);
            markRawReads(root, rawRead, ambient);
        },
        async borrow() {
            await client.$connect();
            if (!adapter)
                throw new UsageError(
                    "The Prisma client had already connected. Call prisma(client) before its first query.",
                );
            const connection = await adapter.underlyingDriver()[driver === "pg" ? "connect" : "getConnection"]();
            const physical = pooled.get(connection.info);
            const quit = () => physical?.forceEnd?.(null, ignore, ignore);
            return { ...borrowedConnection(internals, connection, handover), physical, quit };
        },
    };
}

/**
 * Rejects the writes and transactions that a callback starts through the global client.
 *
 * The other adapters watch the pool. Prisma batches the queries of different callers, so its pool cannot tell whose
 * query it receives.
 */
function rejectGlobalWrites(root: object, engine: object, check: Check): void {
    // Library internals: these private methods, and the engine's transaction.
    // Query extensions run between these two methods, and can move a request out of its transaction.
    for (const name of ["_request", "_executeRequest"]) {
        checkBefore(root, name, (request) => {
            const { action, transaction } = request as PrismaRequest;
            const reads = action === "queryRaw" || READ_ACTIONS.test(action);
            const allowed = transaction ? transaction.kind === INTERACTIVE : reads;
            if (!allowed) check(EXTENSION);
        });
    }
    checkBefore(engine, "transaction", (action, _, options) => {
        // Only a nested transaction has this ID.
        if (action === "start" && !(options as { newTxId?: string }).newTxId) check(EXTENSION);
    });
}

/** Marks a callback's raw queries for `restrictRawReads`. Prisma does not batch them, so they keep their context. */
function markRawReads(root: object, rawRead: RawRead, ambient: Ambient): void {
    replace(
        root,
        "_executeRequest",
        (execute) =>
            function (request) {
                const { action, transaction } = request as PrismaRequest;
                // This also tells the service of every other read through the global client.
                const reject = transaction?.kind === INTERACTIVE ? undefined : ambient.writeRejection();
                return rawRead.run(action === "queryRaw" && !transaction ? reject : undefined, () =>
                    execute.call(this, request),
                );
            },
    );
}

/** Builds `db` from an interactive transaction whose callback waits for the next call or the release. */
function borrowedConnection(
    client: Internals,
    connection: { release(): unknown },
    handover: Handover,
): BorrowedConnection<never> {
    let end = () => {};
    return {
        connection,
        open: (guarded) =>
            new Promise((resolve, reject) => {
                end();
                const ended = new Promise<void>((settle) => (end = settle));
                const offered = [guarded];
                const hold = (tx: never) => {
                    if (offered.length > 0)
                        throw new UsageError("Prisma did not use the connection of the branch. Use Prisma 7.");
                    resolve(tx);
                    return ended;
                };
                // The deadline of the distributed transaction replaces Prisma's timeouts.
                handover
                    .run(offered, () => client.$transaction(hold, { timeout: MAX_TIMEOUT, maxWait: MAX_TIMEOUT }))
                    .catch(reject);
            }),
        release() {
            end();
            return connection.release();
        },
    };
}

/** Runs the raw queries that a callback sends through the global client in read-only transactions. */
function restrictRawReads(adapter: DriverAdapter, rawRead: RawRead, postgres: boolean): void {
    const statement = (sql: string) => ({ sql, args: [], argTypes: [] });
    // Library internals: the adapter's queryRaw.
    replace(adapter, "queryRaw", (send) => async (query) => {
        const reject = rawRead.getStore();
        if (!reject) return send.call(adapter, query);
        if (!mayOnlyRead((query as { sql: string }).sql, postgres)) throw reject();
        const transaction = await adapter.startTransaction();
        try {
            await transaction.executeRaw(statement(BEGIN_READ));
            return await transaction.queryRaw(query as object);
        } catch (error) {
            const code = (error as { cause?: { originalCode?: string } }).cause?.originalCode;
            throw REFUSED_WRITE.includes(String(code)) ? reject() : error;
        } finally {
            if (!transaction.options.usePhantomQuery) await transaction.executeRaw(statement("COMMIT")).catch(ignore);
            await transaction.commit();
        }
    });
}

/** Lets a transaction run on an offered connection, which Prisma then neither commits nor releases. */
function acceptHandover(adapter: DriverAdapter, handover: Handover): void {
    replace(
        adapter,
        "startTransaction",
        (start) =>
            async function (...args) {
                const guarded = handover.getStore()?.pop();
                if (!guarded) return start.apply(this, args);
                const connect = () => Promise.resolve(guarded);
                // Library internals: the adapter's startTransaction, and its result's commit and rollback.
                const bound: unknown = Object.create(adapter, {
                    client: { value: { connect, getConnection: connect } },
                });
                const transaction = (await start.call(bound)) as { cleanup?(): void };
                const close = () => Promise.resolve(transaction.cleanup?.());
                return Object.assign(transaction, {
                    options: { usePhantomQuery: true },
                    commit: close,
                    rollback: close,
                });
            },
    );
}
