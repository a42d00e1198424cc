// A schema parses a record again before its compensation, so the record must be an input of that schema.
import { isDeepStrictEqual } from "node:util";
import { AssentError } from "../api/errors.js";
import { compare, isPlain, restore, tryToStore } from "../support/stored-values.js";

/** Returns the output of a schema, or throws. */
export type Parse = (value: unknown) => Promise<unknown>;

/** Returns the stored form of a schema's output, if the schema reads that back unchanged. */
export async function storedOutput(parse: Parse, output: unknown): Promise<string | undefined> {
    const text = tryToStore(output);
    if (text === undefined) return undefined;
    try {
        const again = await parse(restore(text));
        return isDeepStrictEqual(again, output) && isSame(tryToStore(again), text) ? text : undefined;
    } catch {
        return undefined;
    }
}

/**
 * Returns a stored input without the fields that the schema does not read. It stands for an output that the schema would
 * reject or convert again, such as an amount in cents. A Standard Schema does not list its fields, so this observes it.
 */
export async function storedInput(parse: Parse, text: string): Promise<string> {
    const reads = new Map<object, Set<PropertyKey>>();
    const input = restore(text);
    try {
        const output = await parse(observed(input, reads));
        if (!isEvaluated(output)) return text;
        // Storing the output also reads the parts that the schema has passed through.
        const storable = tryToStore(output) !== undefined;
        const reduced = tryToStore(withoutUnread(input, reads)) ?? text;
        const again = await parse(restore(reduced));
        return storable || isDeepStrictEqual(again, await parse(restore(text))) ? reduced : text;
    } catch {
        return text;
    }
}

/** Throws if a schema ignores fields of a stored result. The record cannot omit them, as a repeated call returns them. */
export async function requireDeclared(parse: Parse, text: string): Promise<void> {
    const [field] = compare(restore(text), restore(await storedInput(parse, text)), "result").lost;
    if (field === undefined) return;
    throw new AssentError(
        `resultSchema does not declare ${field}, which would be stored for a repeated call. ` +
            "Return only the declared fields, or declare the others, as z.looseObject does.",
    );
}

/** Returns whether a value is only data. A function, a getter or a class could keep the input, and read it later. */
function isEvaluated(value: unknown): boolean {
    if (value instanceof Set || value instanceof Map) return [...value].every(isEvaluated);
    if (!isPlain(value)) return typeof value !== "function" && (Object(value) !== value || value instanceof Date);
    const fields = Object.values(Object.getOwnPropertyDescriptors(value));
    return fields.every((field) => "value" in field && isEvaluated(field.value));
}

/** Returns whether two stored forms have the same value, in any order of fields. */
export function isSame(first: string | undefined, second: string): boolean {
    return first !== undefined && isDeepStrictEqual(restore(first), restore(second));
}

/** Returns a copy that records, for each object of the original, the fields that are read or listed. */
function observed(value: unknown, reads: Map<object, Set<PropertyKey>>): unknown {
    if (!isPlain(value)) return value;
    if (Array.isArray(value)) return value.map((item) => observed(item, reads));
    const copy = Object.fromEntries(Object.entries(value).map(([key, field]) => [key, observed(field, reads)]));
    const note = (key: PropertyKey) => reads.set(value, (reads.get(value) ?? new Set()).add(key));
    return new Proxy(copy, {
        get: (target, key): unknown => (note(key), Reflect.get(target, key)),
        has: (target, key) => (note(key), Reflect.has(target, key)),
        getOwnPropertyDescriptor: (target, key) => (note(key), Reflect.getOwnPropertyDescriptor(target, key)),
        ownKeys: (target) => (Object.keys(target).forEach(note), Reflect.ownKeys(target)),
    });
}

function withoutUnread(value: unknown, reads: Map<object, Set<PropertyKey>>): unknown {
    if (Array.isArray(value)) return value.map((item) => withoutUnread(item, reads));
    const keys = isPlain(value) && reads.get(value);
    // The output can hold an object whose fields nobody has read yet.
    if (!keys) return value;
    const fields = Object.entries(value).filter(([key]) => keys.has(key));
    return Object.fromEntries(fields.map(([key, field]) => [key, withoutUnread(field, reads)]));
}
