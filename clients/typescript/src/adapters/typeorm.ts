import type { DataSource, EntityManager, QueryRunner } from "typeorm";
import type { Database } from "../database.js";
import { UsageError } from "../errors.js";
import { checkBefore } from "../intercept.js";

/** Adapts a TypeORM data source. In a transaction, `db` is an entity manager. */
export function typeorm(source: DataSource): Database<EntityManager> {
    const type = source?.options?.type;
    if (!["postgres", "mysql", "mariadb"].includes(type)) {
        throw new UsageError(`typeorm() needs a DataSource of type postgres, mysql or mariadb. Its type is ${type}.`);
    }
    return {
        driver: type === "postgres" ? "pg" : "mysql2",
        isolation: source.options.isolationLevel,
        watch: (check) => checkBefore(source.driver, "obtainMasterConnection", () => check()),
        async borrow() {
            if (!source.isInitialized)
                throw new UsageError("The DataSource is not initialized. Await its initialize().");
            // The application receives a second runner, whose release() cannot return the connection to the pool.
            const owner = source.createQueryRunner("master");
            const runner = source.createQueryRunner("master");
            return {
                connection: (await owner.connect()) as object,
                async open(guarded) {
                    await Object.assign(runner, { databaseConnection: guarded }).startTransaction();
                    return runner.manager;
                },
                flush: () => runner.broadcaster.broadcast("BeforeTransactionCommit"),
                get afterCommit() {
                    const listens = source.subscribers.some((subscriber) => "afterTransactionCommit" in subscriber);
                    return listens ? () => broadcastCommit(source, runner) : undefined;
                },
                release: () => owner.release(),
            };
        },
    };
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
