import type { DataSource, EntityManager, QueryRunner } from "typeorm";
import type { Ambient, Database } from "../api/database.js";
import { UsageError } from "../api/errors.js";
import { rejectUnknown } from "../api/options.js";
import { PoolReads } from "../database/pool-reads.js";
import { withinLocalTransaction } from "../support/context.js";
import { type Method, replace } from "../support/intercept.js";

export interface TypeOrmOptions {
    /** Whether the data source, its manager and its repositories work in the current transaction, as `assent.db` does. */
    ambient?: boolean | undefined;
}

const AMBIENT = "To let the repositories of the DataSource join the transaction, pass { ambient: true } to typeorm().";

/**
 * Adapts a TypeORM data source. In a transaction, `db` is an entity manager.
 *
 * @example
 * const source = await new DataSource({ type: "postgres", url, entities }).initialize();
 * const assent = new Assent({ coordinators, participant, database: typeorm(source, { ambient: true }) });
 */
export function typeorm(source: DataSource, options: TypeOrmOptions = {}): Database<EntityManager> {
    rejectUnknown(options, ["ambient"]);
    const type = source?.options?.type;
    if (!["postgres", "mysql", "mariadb"].includes(type)) {
        throw new UsageError(`typeorm() needs a DataSource of type postgres, mysql or mariadb. Its type is ${type}.`);
    }
    const extra = source.options.extra as { max?: number; connectionLimit?: number } | undefined;
    return {
        driver: type === "postgres" ? "pg" : "mysql2",
        isolation: source.options.isolationLevel,
        poolSize: extra?.max ?? extra?.connectionLimit ?? source.options.poolSize,
        shared: source.manager,
        watch(_, ambient) {
            if (options.ambient) joinTransactions(source, ambient);
            watchPool(source, ambient, options.ambient ? "" : AMBIENT);
        },
        async borrow() {
            if (!source.isInitialized)
                throw new UsageError("The DataSource is not initialized. Await its initialize().");
            // The application receives a second runner, whose release() cannot return the connection to the pool.
            const owner = source.createQueryRunner("master");
            let latest = owner;
            return {
                connection: (await owner.connect()) as object,
                async open(guarded, _, requireIsolation) {
                    const runner = (latest = source.createQueryRunner("master"));
                    // Library internals: the runner's release, databaseConnection and startTransaction.
                    // TypeORM releases the runner after each operation of a repository.
                    if (options.ambient) runner.release = () => Promise.resolve();
                    await Object.assign(runner, { databaseConnection: guarded }).startTransaction();
                    replace(runner, "startTransaction", (start) => async (level) => {
                        if (typeof level === "string") await requireIsolation(level);
                        return start.call(runner, level);
                    });
                    return runner.manager;
                },
                flush: () => latest.broadcaster.broadcast("BeforeTransactionCommit"),
                get afterCommit() {
                    const listens = source.subscribers.some((subscriber) => "afterTransactionCommit" in subscriber);
                    return listens ? broadcastCommit.bind(undefined, source, latest) : undefined;
                },
                release: () => owner.release(),
            };
        },
    };
}

/** Watches the driver, because its pool does not exist before the data source is initialized. */
function watchPool({ driver, options }: DataSource, ambient: Ambient, hint: string): void {
    const writeRejection = () => {
        const reject = ambient.writeRejection();
        return reject && (() => reject(hint));
    };
    const reads = new PoolReads(options.type === "postgres", { ...ambient, writeRejection });
    // Library internals: a connection is restricted to reads until its runner is released.
    reads.watch(driver, "obtainMasterConnection", (result) => [result].flat()[0]);
    // The next borrower can take the connection from the pool itself, without the driver.
    replace(driver, "createQueryRunner", (create) => (...args) => {
        const runner = create.apply(driver, args) as QueryRunner & { databaseConnection?: object };
        replace(runner, "release", (release) => () => {
            if (runner.databaseConnection && !runner.isReleased) reads.lend(runner.databaseConnection, undefined);
            return release.call(runner);
        });
        return runner;
    });
}

/** Every operation of a data source asks it for a runner when it executes, so no repository keeps a branch. */
function joinTransactions(source: DataSource, ambient: Ambient): void {
    // Library internals: createQueryRunner, and manager.transaction, which reveals an enclosing transaction.
    const current = () => ambient.db() as EntityManager | undefined;
    replace(
        source,
        "createQueryRunner",
        (create) =>
            (...args) =>
                current()?.queryRunner ?? create.apply(source, args),
    );
    // The branch's own manager checks that nested transactions do not overlap.
    replace(source.manager, "transaction", (begin) => (...args) => {
        const db = current();
        if (db) return (db.transaction.bind(db) as Method)(...args);
        const marked = args.map((arg) =>
            typeof arg === "function"
                ? (manager: unknown) => withinLocalTransaction(() => (arg as Method)(manager))
                : arg,
        );
        return begin.apply(source.manager, marked);
    });
}

/** Gives the subscribers a runner that can still query, with the data that they left in the branch's runner. */
async function broadcastCommit(source: DataSource, branch: QueryRunner): Promise<void> {
    const runner = Object.assign(source.createQueryRunner("master"), { data: branch.data });
    try {
        await runner.broadcaster.broadcast("AfterTransactionCommit");
    } finally {
        await runner.release();
    }
}
