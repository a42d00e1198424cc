import { AsyncLocalStorage } from "node:async_hooks";
import type { Database } from "../database.js";
import { UsageError } from "../errors.js";
import { complete, forwardTo, replace } from "../intercept.js";
import { mysql } from "./mysql2.js";
import { postgres } from "./pg.js";

const NESTED =
    "Kysely has no nested transactions, and db is already a transaction. " +
    "Run the queries on db, and use db.savepoint() to undo a part of them.";

/** Structural, because Kysely's ESM and CommonJS declarations are incompatible with each other. */
interface Kysely<Tx> {
    startTransaction(): { execute(): Promise<Tx> };
}

/**
 * Adapts a Kysely instance and the pool of `pg` or `mysql2` that its dialect uses. In a transaction, `db` is a
 * controlled transaction.
 */
export function kysely<Tx extends { rollback(): { execute(): Promise<unknown> } }>(
    instance: Kysely<Tx>,
    pool: object,
): Database<Tx> {
    if (typeof instance?.startTransaction !== "function" || !pool)
        throw new UsageError("kysely() needs an instance of Kysely 0.28 or later, and the pool of its dialect.");
    const base: Database<unknown> = "getConnection" in pool ? mysql(pool as never) : postgres(pool as never);
    const handover = new AsyncLocalStorage<object[]>();
    return {
        driver: base.driver,
        shared: instance,
        watch(check, ambient) {
            base.watch(check, ambient);
            replace(pool, base.driver === "pg" ? "connect" : "getConnection", (acquire) => (...args) => {
                const guarded = handover.getStore()?.pop();
                return guarded ? complete(args, null, guarded) : acquire.apply(pool, args);
            });
        },
        async borrow() {
            return {
                ...(await base.borrow()),
                async open(guarded) {
                    const offered = [guarded];
                    const transaction = await handover.run(offered, () => instance.startTransaction().execute());
                    replace(transaction, "transaction", () => () => {
                        throw new UsageError(NESTED);
                    });
                    // Kysely's methods use private fields, which they cannot reach through a plain proxy.
                    if (!offered.pop()) return forwardTo(() => transaction);
                    await transaction.rollback().execute();
                    throw new UsageError("Kysely uses another pool. Pass the pool of its dialect to kysely().");
                },
            };
        },
    };
}
