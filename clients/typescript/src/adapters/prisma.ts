import { AsyncLocalStorage } from "node:async_hooks";
import type { Database, Lease } from "../database.js";
import { UsageError } from "../errors.js";
import { checkBefore, replace } from "../intercept.js";
import { MAX_TIMEOUT } from "../options.js";

/** The client of an interactive transaction. */
export type PrismaTransaction<Client> = Omit<Client, "$connect" | "$disconnect" | "$on" | "$use" | "$extends">;

const EXTENSION =
    "If a client extension uses the global client, pass a client without it to prisma(), and run its statements on db.";

interface Internals {
    _engineConfig?: { adapter?: { adapterName: string }; transactionOptions?: { isolationLevel?: string } };
    _originalClient?: { _request?: unknown; _executeRequest?: unknown; _engine?: object };
    $transaction(callback: (tx: never) => Promise<void>, options: object): Promise<void>;
}

interface DriverAdapter {
    underlyingDriver(): Record<"connect" | "getConnection", () => Promise<{ info: object; release(): unknown }>> & {
        on(event: "acquire", listener: (connection: MariaDbConnection) => void): void;
    };
}

/** A connection inside the pool of the driver `mariadb`. A borrower receives a wrapper that has the same `info`. */
interface MariaDbConnection {
    info: object;
    forceEnd?(options: null, resolve: () => void, reject: () => void): void;
}

const ignore = () => {};

/**
 * Adapts a Prisma client that uses `@prisma/adapter-pg` or `@prisma/adapter-mariadb`. Call it before the client
 * connects. In a transaction, `db` is the client of an interactive transaction.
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
    const handover = new AsyncLocalStorage<object[]>();
    const pooled = new WeakMap<object, MariaDbConnection>();
    let adapter: DriverAdapter | undefined;
    replace(factory, "connect", (connect) => async () => {
        const connected = (await connect.call(factory)) as DriverAdapter;
        acceptHandover(connected, handover);
        if (driver === "mariadb") connected.underlyingDriver().on("acquire", (inner) => pooled.set(inner.info, inner));
        return (adapter = connected);
    });
    return {
        driver,
        isolation: internals._engineConfig?.transactionOptions?.isolationLevel,
        // Prisma batches the queries of different callers, so the pool cannot tell whose query it receives.
        watch(check) {
            // Query extensions run between these two methods, and can move a request out of its transaction.
            for (const name of ["_request", "_executeRequest"]) {
                checkBefore(root, name, (request) => {
                    if ((request as { transaction?: { kind: string } }).transaction?.kind !== "itx") check(EXTENSION);
                });
            }
            checkBefore(engine, "transaction", (action, _, options) => {
                if (action === "start" && !(options as { newTxId?: string }).newTxId) check(EXTENSION);
            });
        },
        async borrow() {
            await client.$connect();
            if (!adapter)
                throw new UsageError(
                    "The Prisma client had already connected. Call prisma(client) before its first query.",
                );
            const connection = await adapter.underlyingDriver()[driver === "pg" ? "connect" : "getConnection"]();
            const quit = () => pooled.get(connection.info)?.forceEnd?.(null, ignore, ignore);
            return { ...lease(internals, connection, handover), quit };
        },
    };
}

function lease(
    client: Internals,
    connection: { release(): unknown },
    handover: AsyncLocalStorage<object[]>,
): Lease<never> {
    let end = () => {};
    const ended = new Promise<void>((resolve) => (end = resolve));
    return {
        connection,
        open: (guarded) =>
            new Promise((resolve, reject) => {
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

/** Lets a transaction run on an offered connection, which Prisma then neither commits nor releases. */
function acceptHandover(adapter: DriverAdapter, handover: AsyncLocalStorage<object[]>): void {
    replace(
        adapter,
        "startTransaction",
        (start) =>
            async function (...args) {
                const guarded = handover.getStore()?.pop();
                if (!guarded) return start.apply(this, args);
                const connect = () => Promise.resolve(guarded);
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
