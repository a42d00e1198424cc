import { types } from "node:util";
import type { Database } from "../database.js";
import { UsageError } from "../errors.js";
import { replace } from "../intercept.js";
import { expectCall } from "../lazy-writes.js";
import { mysql } from "./mysql2.js";
import { postgres } from "./pg.js";

/** The methods that can follow one which does not complete a write. */
const NEXT_METHODS: Record<string, string[]> = {
    with: ["insert", "update", "delete"],
    insert: ["values", "select"],
    update: ["set"],
};

/** Structural, because Drizzle's ESM and CommonJS declarations are incompatible with each other. */
interface Drizzle<Tx> {
    transaction(callback: (tx: Tx) => Promise<unknown>): Promise<unknown>;
}

/** Adapts a Drizzle database on a pool of `pg` or `mysql2`. In a transaction, `db` is a Drizzle transaction. */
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
        ...pool,
        watchWrites(tx) {
            watchMethods(tx as object, ["insert", "update", "delete", "execute", "with"], "db");
            return tx;
        },
        async borrow() {
            const lease = await pool.borrow();
            return {
                ...lease,
                async open(guarded, misuse) {
                    const bound = Object.create(session, {
                        client: { value: await lease.open(guarded, misuse) },
                    }) as Drizzle<Tx>;
                    return new Promise<Tx>((resolve, reject) => {
                        // The callback never settles, so Drizzle never commits. It holds no resources of its own.
                        bound.transaction((tx) => new Promise(() => resolve(tx))).catch(reject);
                    });
                },
            };
        },
    };
}

/** Follows a chain of calls to its query, which counts as used once it is executed or its SQL is read. */
function watchMethods(builder: object, names: string[], chain: string): void {
    for (const name of names) {
        replace(builder, name, (original) => (...args) => {
            const result = original.apply(builder, args) as object;
            const description = `${chain}.${name}()`;
            const next = NEXT_METHODS[name];
            if (next) watchMethods(result, next, description);
            else if (!types.isPromise(result)) expectCall(result, ["execute", "getSQL", "prepare"], () => description);
            return result;
        });
    }
}
