import { AssentError, summaryOf, UsageError } from "../api/errors.js";
import { duration, oneOf, rejectUnknown, type StepDefinition } from "../api/options.js";
import type { Scope } from "../scope/scope.js";
import { requireDeclared, storedInput, storedOutput } from "./declared-fields.js";
import { guardLost, type RecordFacts } from "./record-guard.js";
import type { StoredRow } from "./step-table.js";
import type { StepTransaction } from "./step-transaction.js";
import {
    addFields,
    compare,
    canonical,
    hasFields,
    restore,
    store,
    tryToStore,
    watchFields,
} from "../support/stored-values.js";

export type Definition<Db> = StepDefinition<Db, unknown, unknown>;

type Role = "argument" | "result";

/** An argument or a result, with its stored form. */
export interface StepValue {
    readonly value: unknown;
    readonly text: string;
    /** The stored form of the value before its schema, with all fields. It is never written. */
    readonly original: string;
    /** The declared part of the input, if `text` has defaults, which can differ when the call is repeated. */
    readonly input?: string | undefined;
}

/** A result with its stored form, and the facts that running the step adds to its record. */
interface StoredResult {
    value: unknown;
    text: string;
    facts: RecordFacts;
}

const NAME = /^\w[\w.-]{0,63}$/;
const MAX_LOST = 100;
const LOST =
    "which was not stored, as when a toJSON method omits it. " +
    "Deploy a compensation that reads it from the result or the database.";

/** A validated definition of a step. It passes values between the application's functions and the step's record. */
export class Step<Db> {
    readonly timeout: number;
    readonly runsWithoutSaga: boolean;

    constructor(
        readonly name: string,
        readonly definition: Definition<Db>,
    ) {
        if (typeof name !== "string" || !NAME.test(name))
            throw new UsageError(
                `A step has the name "${name}". Use 1 to 64 letters, digits, dots, hyphens or underscores.`,
            );
        if (typeof definition?.run !== "function" || typeof definition.compensate !== "function")
            throw new UsageError(`The step "${name}" needs the functions run and compensate.`);
        const schemas = ["argumentSchema", "resultSchema"] as const;
        rejectUnknown(definition, [
            "run",
            "compensate",
            "key",
            "isolation",
            "timeout",
            "outside",
            "version",
            ...schemas,
        ]);
        const { version = 1 } = definition;
        if (!Number.isSafeInteger(version) || version < 1) throw new UsageError("version must be a positive integer.");
        for (const option of schemas) {
            if (definition[option] && typeof definition[option]["~standard"]?.validate !== "function")
                throw new UsageError(`${option} must be a Standard Schema, such as one of Zod or Valibot.`);
        }
        this.timeout = duration("timeout", definition.timeout);
        this.runsWithoutSaga = oneOf("outside", definition.outside ?? "refuse", ["refuse", "local"]) === "local";
    }

    keyOf(argument: unknown): string {
        if (!this.definition.key) return "";
        const key = this.definition.key(argument);
        if (typeof key === "string" ? key.trim() : typeof key === "bigint" || Number.isFinite(key)) return String(key);
        throw new UsageError(`The key of the step "${this.name}" must be a number or a string that is not blank.`);
    }

    /** Checks that a value can be stored and read back. With a schema, an argument keeps only the declared fields. */
    async accept(role: Role, value: unknown): Promise<StepValue> {
        try {
            const original = store(value, role);
            if (!this.definition[`${role}Schema`]) return { value, text: original, original };
            const parse = (input: unknown) => this.parse(role, input);
            const output = await parse(restore(original));
            if (role === "result") {
                await requireDeclared(parse, original);
                return { value: output, text: original, original };
            }
            const text = await storedOutput(parse, output);
            if (text === undefined) return { value: output, text: await storedInput(parse, original), original };
            const hasDefaults = compare(output, restore(original), role).lost.size > 0;
            const input = hasDefaults ? canonical(await storedInput(parse, original)) : undefined;
            return { value: output, text, original, input };
        } catch (cause) {
            const message = `The ${role} of the step "${this.name}" cannot be stored as JSON: ${summaryOf(cause)}`;
            throw new UsageError(message, { cause: originOf(cause) });
        }
    }

    /** Calls `run`, and checks that its compensation would receive the same argument and result. */
    async run(argument: StepValue, transaction: StepTransaction<Db>): Promise<StoredResult> {
        const { scope } = transaction;
        this.requireDeclaration("argument", argument.text);
        const stored = await scope.inTime(this.read("argument", argument.text));
        const { changed: varying } = compare(argument.value, stored, "argument");
        if (varying)
            throw new UsageError(
                `The step "${this.name}" would store another value of ${varying} than it receives. ` +
                    "Pass a random or timed value in the argument, and change nothing until the step has ended.",
            );
        const findChange = watchFields(argument.value, stored, "argument");
        const value = await transaction.invoke((db) => this.definition.run(argument.value, db));
        const changed = findChange();
        if (changed)
            throw new UsageError(
                `The step "${this.name}" changed ${changed}, but its compensation would receive the original. ` +
                    "Change a copy, and return the values that the compensation needs.",
            );
        const { text } = await scope.inTime(this.accept("result", value));
        this.requireDeclaration("result", text);
        const { lost: added } = compare(argument.value, stored, "argument");
        // An ORM can add anything. That matters only if the compensation reads it, which `guardLost` checks.
        const extended = added.size > 0 ? tryToStore(argument.value) : undefined;
        const lost = [
            ...compare(argument.value, addFields(stored, restore(extended ?? "")), "argument").lost,
            ...compare(value, restore(text), "result").lost,
        ];
        return { value, text, facts: { extended, lost: lost.slice(0, MAX_LOST) } };
    }

    /** A compensation cannot tell a renamed field from an absent optional one, so the step must declare its form. */
    private requireDeclaration(role: Role, text: string): void {
        if (this.definition.version !== undefined || !this.hasUncheckedFields(role, text)) return;
        throw new UsageError(
            `The ${role} of the step "${this.name}" has fields, which a later release could read under another name. ` +
                `Give the step the option ${role}Schema, or version: 1 and raise that when you rename a field.`,
        );
    }

    private hasUncheckedFields(role: Role, text: string): boolean {
        return !this.definition[`${role}Schema`] && hasFields(restore(text));
    }

    /** Runs the compensation. If it cannot read the record, the scope fails, even if the application catches the error. */
    async compensate(row: StoredRow, db: Db, scope: Scope): Promise<unknown> {
        const unreadable = `The step "${this.name}" cannot read its record, which stays until a release can`;
        const reject = (reason: string, options?: ErrorOptions) =>
            scope.fail(new UsageError(`${unreadable}: ${reason}`, options));
        const [stored, current] = [row.facts?.version ?? 1, this.definition.version ?? 1];
        const unchecked = (["argument", "result"] as const).find((role) => this.hasUncheckedFields(role, row[role]));
        if (stored !== current && unchecked)
            throw reject(`It has version ${stored} instead of ${current}. Convert it with ${unchecked}Schema.`);
        const rejectRead = (field: string) => reject(`The compensation reads ${field}, ${LOST}`);
        const read = (role: Role, extended = "") =>
            this.read(role, row[role]).then(
                (value) => guardLost(addFields(value, restore(extended)), role, row.facts?.lost ?? [], rejectRead),
                (error: unknown) => Promise.reject(reject(summaryOf(error), { cause: originOf(error) })),
            );
        return this.definition.compensate(await read("argument", row.facts?.extended), await read("result"), db);
    }

    private async read(role: Role, text: string): Promise<unknown> {
        return this.parse(role, restore(text));
    }

    private async parse(role: Role, value: unknown): Promise<unknown> {
        const schema = this.definition[`${role}Schema`];
        if (!schema) return value;
        const parsed = await schema["~standard"].validate(value);
        if (!parsed.issues) return parsed.value;
        const [issue] = parsed.issues;
        const keys = issue?.path?.map((part) => String(typeof part === "object" ? part.key : part)) ?? [];
        // The message of an issue can quote the value.
        const cause = new Error(issue?.message);
        throw new AssentError(`${[role, ...keys].join(".")} does not match ${role}Schema`, { cause });
    }
}

/** Returns the error whose text `summaryOf` omits. */
const originOf = (error: unknown) => (error instanceof AssentError && error.cause) || error;
