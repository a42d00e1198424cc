import { AsyncLocalStorage } from "node:async_hooks";
import type { Database } from "../api/database.js";
import { UsageError } from "../api/errors.js";
import { sessionOf } from "../database/guard.js";
import { complete, forwardTo, type Method, replace } from "../support/intercept.js";
import { mysql } from "./mysql2.js";
import { postgres } from "./pg.js";

/** Structural, because Kysely's ESM and CommonJS declarations are incompatible with each other. */
interface Kysely<Tx> {
    startTransaction(): { execute(): Promise<Tx> };
}

/**
 * Adapts a Kysely instance and the pool of `pg` or `mysql2` that its dialect uses. In a transaction, `db` is a
 * controlled transaction.
 *
 * @example
 * const instance = new Kysely({ dialect: new PostgresDialect({ pool }) });
 * const assent = new Assent({ coordinators, participant, database: kysely(instance, pool) });
 */
export function kysely<Tx extends { rollback(): { execute(): Promise<unknown> } }>(
    instance: Kysely<Tx>,
    pool: object,
): Database<Tx> {
    if (typeof instance?.startTransaction !== "function" || !pool)
        throw new UsageError("kysely() needs an instance of Kysely 0.28 or later, and the pool of its dialect.");
    const base: Database<unknown> = "getConnection" in pool ? mysql(pool as never) : postgres(pool as never);
    // Kysely cannot begin a transaction on a given connection. The adapter therefore offers the branch's connection in
    // this storage, and the pool takes it out of the array instead of acquiring one.
    const handover = new AsyncLocalStorage<object[]>();
    return {
        driver: base.driver,
        poolSize: base.poolSize,
        shared: instance,
        watch(check, ambient) {
            base.watch(check, ambient);
            // Library internals: the pool hands the branch's connection to Kysely.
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
                    const inBranch = async (execute: () => unknown) =>
                        handover.run([await sessionOf(guarded)], execute);
                    // Library internals: nested transactions run on the branch's connection.
                    for (const name of ["transaction", "startTransaction"]) {
                        const builder = () => (Reflect.get(instance, name) as Method).call(instance);
                        Reflect.set(transaction, name, () => aroundExecute(builder(), inBranch));
                    }
                    const offerIgnored = offered.pop() !== undefined;
                    if (offerIgnored) {
                        await transaction.rollback().execute();
                        throw new UsageError("Kysely uses another pool. Pass the pool of its dialect to kysely().");
                    }
                    // Kysely's methods use private fields, which they cannot reach through a plain proxy.
                    return forwardTo(() => transaction);
                },
            };
        },
    };
}

/** Wraps the `execute` method of a transaction builder, whose other methods each return a new builder. */
function aroundExecute(builder: unknown, around: (execute: () => unknown) => unknown): object {
    return new Proxy(builder as object, {
        get(target, name) {
            const member: unknown = Reflect.get(target, name);
            if (typeof member !== "function") return member;
            return (...args: unknown[]) => {
                const call = () => (member as Method).apply(target, args);
                return name === "execute" ? around(call) : aroundExecute(call(), around);
            };
        },
    });
}
