import { HeuristicOutcomeError, messageOf, TransactionAlreadyCommittedError, UsageError } from "../api/errors.js";
import type { TransactionOptions } from "../api/options.js";
import { hash, qualifiedKey, rejectHeuristics } from "../coordinator/begin.js";
import { refusal, type Reply } from "../coordinator/coordinators.js";
import { findKey } from "../database/key-table.js";
import type { KeyRow } from "../scope/key-row.js";
import { restore, store } from "../support/stored-values.js";
import type { Service } from "../service/service.js";
import { Deadline } from "../support/deadline.js";
import { ACKNOWLEDGEMENT_TIMEOUT, awaitAcknowledgements, requireOwnBranch } from "./visibility.js";

const CONFLICT =
    "The idempotency key belongs to a transaction with another name or fingerprint. " +
    "Give each operation its own key, but never a retry.";

/**
 * One call with an idempotency key (rules K1 and K2).
 *
 * The key's row in the service's database survives a restore of the coordinators, and can hold the result. The
 * coordinators make concurrent calls wait for each other, and also know the keys that have no row.
 */
export class KeyedCall {
    private readonly operation: string;

    private constructor(
        private readonly service: Service<unknown>,
        private readonly options: TransactionOptions,
        readonly key: string,
    ) {
        this.operation = hash(`${options.name ?? ""}\n${options.fingerprint ?? ""}`);
    }

    /** Returns nothing for a call without a key. */
    static of(service: Service<unknown>, options: TransactionOptions): KeyedCall | undefined {
        if (options.storeResult && !service.participant)
            throw new UsageError("storeResult needs the service's own database. Set participant and database.");
        const { idempotencyKey } = options;
        return idempotencyKey == null
            ? undefined
            : new KeyedCall(service, options, qualifiedKey(service.name, idempotencyKey));
    }

    async findRow(): Promise<KeyRow | undefined> {
        const { participant } = this.service;
        if (!participant?.endpoint) return undefined;
        return participant.findKey ? participant.findKey(this.key) : findKey(participant.database, this.key);
    }

    /** Ends a call whose row has been found. The row proves the commit, even if no coordinator knows of it. */
    async repeatStored({ operation, transaction: id, result }: KeyRow): Promise<unknown> {
        if (operation !== this.operation) {
            const conflict = { status: 422, problem: "idempotency-conflict", repeated: false };
            throw refusal("begin a transaction", { ...conflict, body: { detail: CONFLICT } });
        }
        const { coordinators } = this.service;
        const reply = await coordinators.get(id, new Deadline(ACKNOWLEDGEMENT_TIMEOUT)).catch(() => undefined);
        if (reply?.status === 200) {
            rejectHeuristics(id, reply);
            if (reply.body.outcome === "ABORTED")
                throw new HeuristicOutcomeError(
                    id,
                    "It has aborted, but this service's database has committed it with this idempotency key. Once the " +
                        `data is reconciled, free the key with: DELETE FROM assent_key WHERE transaction_id = '${id}'`,
                );
            await awaitAcknowledgements(coordinators, id, reply);
        }
        return this.resultOf(id, result);
    }

    /** Ends a call whose key the coordinators report as committed. Its row may have appeared meanwhile. */
    async repeatCommitted(id: string, committed: Reply): Promise<unknown> {
        const { coordinators, participant } = this.service;
        const reply = await awaitAcknowledgements(coordinators, id, committed);
        if (participant) await requireOwnBranch(coordinators, participant, id, reply);
        const row = this.options.storeResult ? await this.findRow() : undefined;
        return this.resultOf(id, row?.transaction === id ? row.result : undefined);
    }

    private resultOf(id: string, stored: string | undefined): unknown {
        if (!this.options.storeResult || stored === undefined) throw new TransactionAlreadyCommittedError(id);
        return restore(stored);
    }

    rowOf(transaction: string): KeyRow {
        return { key: this.key, operation: this.operation, transaction, result: undefined };
    }

    /** Returns the callback's result if it is to be stored, or throws if it cannot be. */
    textOf(value: unknown): string | undefined {
        try {
            return this.options.storeResult ? store(value, "result") : undefined;
        } catch (cause) {
            throw new UsageError(`The transaction's result cannot be stored. ${messageOf(cause)}`, { cause });
        }
    }
}
