import { AssentError, BranchRejectedError, summaryOf, UsageError } from "../api/errors.js";
import type { Equivalent } from "../coordinator/lra.js";
import { digest, newToken, type SagaWork } from "../scope/saga-work.js";
import { isSame } from "./declared-fields.js";
import { PARTIAL, type StepRow, type StoredRow, UNFINISHED } from "./step-table.js";
import type { StepTransaction } from "./step-transaction.js";
import type { Step, StepValue } from "./step.js";
import { restore } from "../support/stored-values.js";

/** One call of a step. */
export interface StepCall<Db> {
    readonly work: SagaWork;
    /** The row that the call is about to write. */
    readonly row: StepRow;
    /** Joins the saga, and returns the steps that other attempts of the request have joined in other nested sagas. */
    readonly join: (receipts: [success: string, failure: string]) => Promise<Equivalent[]>;
    readonly step: Step<Db>;
    readonly argument: StepValue;
}

const UNDECIDED =
    "has run in another attempt of this request, whose nested saga is still active. " +
    "Repeat the request when that saga has ended or timed out, or cancel the top-level saga.";

/** Claims the step's row, joins the saga, runs the step unless an earlier attempt has, and commits. */
export async function runStep<Db>(transaction: StepTransaction<Db>, call: StepCall<Db>): Promise<unknown> {
    const { work, row } = call;
    const stored = await transaction.claim(row);
    if (stored) requireRetry(call, stored);
    // Only one attempt can commit, so all share the receipt of the success. No other accounts for an existing row.
    const successReceipt = row.id.slice(0, 8);
    const failureReceipt = newToken();
    const join = () => call.join([successReceipt, stored ? successReceipt : failureReceipt]);
    transaction.onRestart(async () => {
        const earlier = (await transaction.claim(row)) ?? (await findEquivalent(transaction, call, await join()));
        if (earlier) throw new AssentError("Another request has run the step");
    });
    let result: unknown;
    try {
        const equivalents = await join();
        result = stored ? restore(stored.result) : await runUnlessEquivalent(transaction, call, equivalents);
    } catch (error) {
        // The rollback undoes the whole step, unless it has called another service.
        const sent = transaction.scope.calls.find(({ joined }) => joined);
        if (sent) work.fail(`The step "${row.name}" failed after ${sent.description}: ${summaryOf(error)}`, error);
        else work.addReceipt(failureReceipt);
        throw error;
    }
    if (row.call !== undefined) work.unkeyedSteps.add(row.id);
    try {
        await transaction.commit();
    } catch (error) {
        work.fail(`The step "${row.name}" failed during its commit: ${summaryOf(error)}`, error);
        throw error;
    }
    work.addReceipt(successReceipt);
    return result;
}

/** Returns the result of an equivalent step that has committed. Without one, runs the step and stores its result. */
async function runUnlessEquivalent<Db>(
    transaction: StepTransaction<Db>,
    call: StepCall<Db>,
    equivalents: Equivalent[],
): Promise<unknown> {
    const { row, step, argument } = call;
    const equivalent = await findEquivalent(transaction, call, equivalents);
    if (equivalent) {
        const result = restore(equivalent.result);
        // The work of an equivalent step stays in its own nested saga, so this one has nothing to compensate.
        await transaction.delete(row);
        return result;
    }
    const { value, text, facts } = await step.run(argument, transaction);
    const tenant = await transaction.requiredTenant(row);
    await transaction.setResult({ ...row, facts: { ...row.facts, ...facts, tenant } }, text);
    return value;
}

/** Returns the row that this call has committed in an earlier nested saga. It waits for a running step. */
async function findEquivalent<Db>(
    transaction: StepTransaction<Db>,
    call: StepCall<Db>,
    equivalents: Equivalent[],
): Promise<StoredRow | undefined> {
    const { row } = call;
    for (const { id, kept } of equivalents) {
        const probe = { ...row, id, argument: "" };
        const stored = await transaction.claim(probe);
        if (stored) {
            if (!kept) throw new BranchRejectedError(503, "not-ready", `The step "${row.name}" ${UNDECIDED}`);
            requireRetry(call, stored);
            return stored;
        }
        await transaction.delete(probe);
    }
    return undefined;
}

/** Throws unless the call repeats the one that has stored the row. */
function requireRetry<Db>({ work, row, argument }: StepCall<Db>, stored: StoredRow): void {
    if (stored.result.startsWith(UNFINISHED)) throw work.fail(`The step "${row.name}" ${PARTIAL}`);
    const same =
        isSame(argument.text, stored.argument) ||
        // A record of release 0.0.10 has the argument as it was before its schema.
        isSame(argument.original, stored.argument) ||
        (argument.input !== undefined && digest(stored.id, argument.input) === stored.facts?.input);
    if (same && stored.call === row.call && !work.unkeyedSteps.has(row.id)) return;
    throw new UsageError(
        `The step "${row.name}" has already run in saga ${work.id}${same ? "" : ", with a different argument"}. ` +
            "To run it several times, give it a key that differs for each call.",
    );
}
