import type { DataSource, EntityManager } from "typeorm";
import type { Database } from "../database.js";
import { UsageError } from "../errors.js";
import { checkBefore } from "../intercept.js";

/** Adapts a TypeORM data source. In a transaction, `db` is an entity manager. */
export function typeorm(source: DataSource): Database<EntityManager> {
    const type = source?.options?.type;
    if (!["postgres", "mysql", "mariadb"].includes(type)) {
        throw new UsageError(`typeorm() needs a DataSource of type postgres, mysql or mariadb. Its type is ${type}.`);
    }
    rejectAfterCommitHooks(source);
    return {
        driver: type === "postgres" ? "pg" : "mysql2",
        isolation: source.options.isolationLevel,
        watch: (check) => checkBefore(source.driver, "obtainMasterConnection", () => check()),
        async borrow() {
            if (!source.isInitialized)
                throw new UsageError("The DataSource is not initialized. Await its initialize().");
            rejectAfterCommitHooks(source);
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
                release: () => owner.release(),
            };
        },
    };
}

function rejectAfterCommitHooks(source: DataSource): void {
    const subscriber = source.subscribers.find((candidate) => "afterTransactionCommit" in candidate);
    if (subscriber) {
        throw new UsageError(
            `The subscriber ${subscriber.constructor.name} has afterTransactionCommit, which cannot run because ` +
                "the resolver commits a branch. Write a row to an outbox table in beforeTransactionCommit instead.",
        );
    }
}
