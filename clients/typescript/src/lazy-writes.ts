import { context } from "./context.js";
import { statementsOf } from "./statements.js";

const WRITE = /^(?:insert|update|delete|merge|truncate|call|replace into) /i;

/**
 * Registers a query that its library runs only once it is awaited, and returns the function that marks it as used.
 *
 * If it is unused at the end of the current transaction, `describe` is called. A description means that the query is
 * a write, and forbids the commit.
 */
export function expectUse(describe: () => string | undefined): () => void {
    const unused = context.getStore()?.unusedQueries;
    unused?.add(describe);
    return () => unused?.delete(describe);
}

/** Like `expectUse`, for a query that counts as used when one of the given methods is called. */
export function expectCall(query: object, methods: string[], describe: () => string | undefined): () => void {
    const used = expectUse(describe);
    for (const name of methods) {
        const original: unknown = Reflect.get(query, name);
        if (typeof original !== "function") continue;
        Object.defineProperty(query, name, {
            configurable: true,
            writable: true,
            value(this: unknown, ...args: unknown[]): unknown {
                used();
                return original.apply(this, args);
            },
        });
    }
    return used;
}

/** Describes raw SQL that starts as a write. Other SQL can be a fragment that the application need not use. */
export function describeRawWrite(sql: string): string | undefined {
    const verb = WRITE.exec(statementsOf(sql, true)[0]?.join(" ") ?? "")?.[0];
    return verb && `A raw ${verb.toUpperCase()}statement`;
}
