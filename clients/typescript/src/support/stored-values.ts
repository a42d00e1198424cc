import { AssentError } from "../api/errors.js";

import { isDeepStrictEqual, types } from "node:util";

// The stored form of a step's argument and result is JSON in ASCII, or empty for `undefined`. A string that starts with
// "$" has a type: "$n" precedes a bigint, "$D" a date, "$B" a buffer in Base64, and "$$" a string. The format is persistent.

const MAX_LENGTH = 1024 * 1024;
const REMEDY = "Use plain data, such as an ID.";

type Fields = Record<string, unknown>;

/** Returns the stored form of a value, or throws if that would change it. `name` starts the paths in a message. */
export function store(value: unknown, name: string): string {
    const text = toAscii(JSON.stringify(value, replacer(name)) ?? "");
    if (text.length > MAX_LENGTH) throw new AssentError(`It exceeds 1 MiB. ${REMEDY}`);
    const { changed } = compare(value, restore(text), name);
    if (changed) throw new AssentError(`A toJSON method changes ${changed}. ${REMEDY}`);
    return text;
}

/** Like `store`, but returns nothing for a value that cannot be stored. */
export function tryToStore(value: unknown): string | undefined {
    try {
        return store(value, "value");
    } catch {
        return undefined;
    }
}

/** Returns a stored form that does not depend on the order of fields. */
export function canonical(text: string): string {
    const sorted = (_: string, value: unknown) =>
        isObject(value) && !Array.isArray(value)
            ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
            : value;
    return text && JSON.stringify(JSON.parse(text, sorted));
}

export function toAscii(json: string): string {
    return json.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

export function restore(text: string): unknown {
    return text === "" ? undefined : JSON.parse(text, untag);
}

/** Returns whether a value is an array, or an object without a class. */
export function isPlain(value: unknown): value is Fields {
    if (!isObject(value)) return false;
    const prototype = Reflect.getPrototypeOf(value);
    return Array.isArray(value) || !prototype || !Reflect.getPrototypeOf(prototype);
}

/** Returns whether a restored value has a named field, which a later release could rename. */
export function hasFields(value: unknown): boolean {
    return Array.isArray(value) ? value.some(hasFields) : isPlain(value) && Object.keys(value).length > 0;
}

/** Returns the path of a field. All elements of an array share one. */
export function childPath(path: string, parent: object, key: string): string {
    return Array.isArray(parent) && /^\d+$/.test(key) ? `${path}[]` : `${path}.${key}`;
}

/** Returns the path of the first field that differs in a restored value, and those of the fields that it lacks. */
export function compare(original: unknown, restored: unknown, name: string): { changed?: string; lost: Set<string> } {
    const lost = new Set<string>();
    let changed: string | undefined;
    const visit = (live: unknown, stored: unknown, path: string) => {
        if (live === undefined || typeof live === "function") return;
        if (stored === undefined) lost.add(path);
        else if (isObject(live) && isPlain(stored))
            for (const key of Object.keys(live)) visit(live[key], stored[key], childPath(path, live, key));
        else if (!isObject(live) && (isObject(stored) || textOf(live) !== textOf(stored))) changed ??= path;
    };
    visit(original, restored, name);
    return { changed, lost };
}

/** Returns a function that finds the first stored field of a value that has been overwritten or removed since now. */
export function watchFields(value: unknown, stored: unknown, name: string): () => string | undefined {
    const before = [...contentsOf(value, stored, name)];
    return () => {
        const after = [...contentsOf(value, stored, name)];
        return before.find((entry, index) => !isDeepStrictEqual(entry, after[index]))?.[0];
    };
}

/** Lists the paths and the contents of the fields that a value shares with its stored form. It calls no getter. */
function* contentsOf(live: unknown, stored: unknown, path: string): Generator<[string, unknown]> {
    if (!isObject(live) || !isPlain(stored)) {
        if (types.isUint8Array(live)) yield [path, Buffer.from(live)];
        else yield [path, types.isDate(live) ? live.getTime() : live];
        return;
    }
    if (Array.isArray(live)) yield [path, live.length];
    for (const key of Object.keys(stored))
        yield* contentsOf(Object.getOwnPropertyDescriptor(live, key)?.value, stored[key], childPath(path, live, key));
}

/** Returns a restored value with the fields that only its extended form has. Arrays keep their length. */
export function addFields(value: unknown, extended: unknown): unknown {
    if (!isPlain(value) || !isPlain(extended)) return value;
    const entries = Object.entries(value).map(([key, field]) => [key, addFields(field, extended[key])] as const);
    return Array.isArray(value) ? entries.map(([, item]) => item) : { ...extended, ...Object.fromEntries(entries) };
}

const isObject = (value: unknown): value is Fields => typeof value === "object" && value !== null;
const textOf = (value: unknown) => String(value);

function replacer(name: string): (this: Fields, key: string, json: unknown) => unknown {
    const paths = new Map<unknown, string>();
    // With one copy of each instance, JSON.stringify still detects a cycle.
    const copies = new Map<object, Fields>();
    return function (key, json) {
        const original = this[key];
        if (typeof original === "bigint") return `$n${original}`;
        if (types.isDate(original)) return `$D${String(json)}`;
        if (types.isUint8Array(original)) return `$B${Buffer.from(original).toString("base64")}`;
        const parent = paths.get(this);
        const path = parent === undefined ? name : childPath(parent, this, key);
        const kind = unstorableKind(original, json);
        if (kind) throw new AssentError(`${path} is ${kind}, which would come back different. ${REMEDY}`);
        if (!isObject(json)) return typeof json === "string" && json.startsWith("$") ? `$$${json}` : json;
        const fields = copies.get(json) ?? (isPlain(json) ? json : fieldsOf(json, path));
        copies.set(json, fields);
        paths.set(fields, path);
        return fields;
    };
}

/** Names a value whose content JSON does not keep. `json` is the result of its `toJSON`, or the value itself. */
function unstorableKind(original: unknown, json: unknown): string | undefined {
    if (typeof json === "symbol" || (typeof json === "number" && !Number.isFinite(json))) return String(json);
    if (isObject(json)) {
        const type = Object.prototype.toString.call(json).slice("[object ".length, -1);
        return isPlain(json) || type === "Object" ? undefined : `of the type ${type}`;
    }
    if (!isObject(original) || json === undefined) return undefined;
    // A decimal, a URL or a library's date has the same meaning as its text.
    const same = textOf(original) === textOf(json) || Number(original) === Date.parse(textOf(json));
    return same ? undefined : `of the type ${original.constructor.name}`;
}

/** Returns the fields of an instance, with the values of the getters that its classes declare. */
function fieldsOf(instance: Fields, path: string): Fields {
    const fields = { ...instance };
    for (let type = Reflect.getPrototypeOf(instance); type; type = Reflect.getPrototypeOf(type)) {
        for (const [key, descriptor] of Object.entries(Object.getOwnPropertyDescriptors(type))) {
            // A getter that a library has added has another name, and may send a query.
            if (key === "__proto__" || descriptor.get?.name !== `get ${key}`) continue;
            try {
                fields[key] = instance[key];
            } catch {
                // The step cannot have read it either, as with the total of a relation that is not loaded.
            }
        }
    }
    if (Object.keys(fields).length === 0 && String(instance.constructor).includes("this.#"))
        throw new AssentError(`${path} has only private fields. ${REMEDY}`);
    return fields;
}

function untag(_: string, value: unknown): unknown {
    if (typeof value !== "string" || !value.startsWith("$")) return value;
    const [type, text] = [value[1], value.slice(2)];
    if (type === "n") return BigInt(text);
    if (type === "D") return new Date(text);
    return type === "B" ? Buffer.from(text, "base64") : text;
}
