import type { Database } from "../api/database.js";
import { UsageError } from "../api/errors.js";
import { mysql } from "./mysql2.js";
import { postgres } from "./pg.js";

/** Structural, because Drizzle's ESM and CommonJS declarations are incompatible with each other. */
interface Drizzle<Tx> {
    transaction(callback: (tx: Tx) => Promise<unknown>): Promise<unknown>;
}

/**
 * Adapts a Drizzle database on a pool of `pg` or `mysql2`. In a transaction, `db` is a Drizzle transaction.
 *
 * @example
 * import { drizzle as connect } from "drizzle-orm/node-postgres";
 * const assent = new Assent({ coordinators, participant, database: drizzle(connect(pool)) });
 */
export function drizzle<Tx>(instance: Drizzle<Tx>): Database<Tx> {
    const session = (instance as { session?: { client: never } } | undefined)?.session;
    const kind: unknown = session && Reflect.get(session.constructor, Symbol.for("drizzle:entityKind"));
    if (!session || (kind !== "NodePgSession" && kind !== "MySql2Session")) {
        throw new UsageError(
            `drizzle() needs a database of drizzle-orm/node-postgres or drizzle-orm/mysql2. Its session is ${String(kind)}.`,
        );
    }
    const pool: Database<unknown> = kind === "NodePgSession" ? postgres(session.client) : mysql(session.client);
    return {
        driver: pool.driver,
        poolSize: pool.poolSize,
        shared: instance,
        watch: (check, ambient) => pool.watch(check, ambient),
        async borrow() {
            const borrowed = await pool.borrow();
            return {
                ...borrowed,
                async open(...args) {
                    const client = (await borrowed.open(...args)) as object;
                    // Drizzle would take a client with this method for a pool.
                    Reflect.deleteProperty(client, "getConnection");
                    // Library internals: a copy of the session begins its transaction on the branch's connection.
                    const bound = Object.create(session, { client: { value: client } }) as Drizzle<Tx>;
                    return new Promise<Tx>((resolve, reject) => {
                        // The callback never settles, so Drizzle never commits. It holds no resources of its own.
                        bound.transaction((tx) => new Promise(() => resolve(tx))).catch(reject);
                    });
                },
            };
        },
    };
}
