import { childPath, isPlain } from "../support/stored-values.js";

/**
 * The facts that a record keeps beside its values. The format is persistent. Release 0.0.6 stored none, and release
 * 0.0.7 also stored `words`, which is ignored.
 */
export interface RecordFacts {
    /** The stored form of the argument after `run`, if that has added fields to it. */
    extended?: string | undefined;
    /** The paths of the fields that the step had, but that the record lacks. */
    lost?: string[];
    /** A salted hash of the argument before its schema added defaults, by which a repeated call is recognized. */
    input?: string | undefined;
    /** A mark of the tenant with which the step ran. */
    tenant?: string | undefined;
    /** The version that the step has declared. A record without one has the first. */
    version?: number | undefined;
}

/**
 * Returns a restored value in which reading a field that the step had, but the record lacks, throws. Those fields are
 * not enumerable, so the value can still be copied and serialized.
 *
 * @param reject fails the work that has read a field, and returns the error
 */
export function guardLost(value: unknown, path: string, lost: string[], reject: (field: string) => Error): unknown {
    if (!isPlain(value) || !lost.some((field) => field.startsWith(path))) return value;
    const child = (key: string) => guardLost(value[key], childPath(path, value, key), lost, reject);
    const keys = Object.keys(value);
    const copy = Array.isArray(value) ? keys.map(child) : Object.fromEntries(keys.map((key) => [key, child(key)]));
    for (const field of lost.filter((field) => field.startsWith(`${path}.`))) {
        const key = field.slice(path.length + 1);
        if (key.replace(/[.[].*/, "") in copy) continue;
        Object.defineProperty(copy, key, {
            configurable: true,
            get() {
                throw reject(field);
            },
            set: (value: unknown) => void Object.defineProperty(copy, key, { value, enumerable: true, writable: true }),
        });
    }
    return copy;
}
