import { setTimeout as sleep } from "node:timers/promises";
import {
    BranchRejectedError,
    HeuristicOutcomeError,
    OutcomeUnknownError,
    TransactionAbortedError,
    UsageError,
    warn,
} from "../api/errors.js";
import { duration, isoDuration, oneOf, rejectUnknown, type TransactionOptions } from "../api/options.js";
import { begin, rejectHeuristics } from "../coordinator/begin.js";
import { refusal, type Reply } from "../coordinator/coordinators.js";
import type { LocalBranch } from "../database/local-branch.js";
import { recordRejection } from "../http/incoming.js";
import { Scope } from "../scope/scope.js";
import { runHooks } from "../service/after-commit.js";
import type { Service, Work } from "../service/service.js";
import { currentContext, detached } from "../support/context.js";
import { Deadline } from "../support/deadline.js";
import { KeyedCall } from "./keyed-call.js";
import { ACKNOWLEDGEMENT_TIMEOUT, awaitVisibility } from "./visibility.js";

const RETRY_INTERVAL = 1000;
const RETRY_TIMEOUT = 5000;
const FOREIGN_COMMIT = "Another client committed it, without all of this work.";
const MISMATCH =
    "A service joined the transaction, but no response reported its branch. Check whether a gateway drops the " +
    "Assent-Branch header, repeats calls or times out, and make every call with tx.fetch.";

const WITHHELD =
    "The caller has a transaction that it did not send, and a new one would survive its abort. Use branch(), and list " +
    "this host in the caller's assent.propagation.hosts, propagationHosts or propagation_hosts. " +
    "For independent work, use assent.outside().";

/** Begins a transaction, runs the callback, and commits or aborts. */
export async function initiate<Db, T>(
    service: Service<Db>,
    options: TransactionOptions,
    work: Work<Db, T>,
): Promise<T> {
    currentContext()?.reject(
        "A nested transaction would commit separately. Pass the current tx instead, or reach another database with tx.fetch.",
    );
    rejectUnknown(options, [
        "timeout",
        "commitTimeout",
        "idempotencyKey",
        "fingerprint",
        "storeResult",
        "protocol",
        "name",
        "labels",
        "isolation",
    ]);
    const timeout = duration("timeout", options.timeout);
    const commitTimeout = duration("commitTimeout", options.commitTimeout);
    const protocol = oneOf("protocol", options.protocol ?? "TWO_PHASE", ["TWO_PHASE", "PAXOS_COMMIT"]);
    if (currentContext()?.transactionWithheldFrom) throw recordRejection(new UsageError(WITHHELD));
    const keyed = KeyedCall.of(service, options);
    const row = await keyed?.findRow();
    if (keyed && row) return (await keyed.repeatStored(row)) as T;
    const { coordinators, name } = service;
    const { id, committed } = await begin(coordinators, name, { ...options, protocol }, timeout, keyed?.key);
    if (keyed && committed) return (await keyed.repeatCommitted(id, committed)) as T;
    const scope = new Scope(id, new Deadline(timeout), { protocol, waiting: [], branches: "" });
    scope.key = keyed?.rowOf(id);
    const { result, hasBranch } = await prepare(service, scope, options, keyed, work);
    const reply = await commit(service, scope, new Deadline(commitTimeout)).catch((error: unknown) => {
        if (error instanceof OutcomeUnknownError && scope.hooks.length > 0)
            void service.pending.track(
                id,
                detached(() => runHooksIfCommitted(service, scope, hasBranch)),
            );
        throw error;
    });
    const visible =
        !hasBranch ||
        (await awaitVisibility(id, service.participant!.id, reply, (until) => requestCommit(service, scope, until)));
    if (scope.hooks.length === 0) return result;
    if (visible) await service.pending.track(id, runHooks(scope.hooks));
    else service.watcher?.watch(scope);
    return result;
}

/** Waits for an unknown outcome. Only a branch can look it up, so a service without one repeats its request. */
async function runHooksIfCommitted(service: Service<unknown>, scope: Scope, hasBranch: boolean): Promise<void> {
    if (hasBranch) return service.watcher?.watch(scope);
    let reply: Reply | undefined;
    while (!reply) {
        await sleep(RETRY_INTERVAL, undefined, { ref: false });
        reply = await requestCommit(service, scope, new Deadline(RETRY_TIMEOUT)).catch(() => undefined);
    }
    if (reply.body.outcome === "COMMITTED") await runHooks(scope.hooks);
    else if (reply.problem !== "transaction-aborted")
        warn(`The coordinators report no outcome of transaction ${scope.id}, so no after-commit hook ran.`);
}

/** Runs the callback and prepares the service's own branch, or aborts. */
async function prepare<Db, T>(
    service: Service<Db>,
    scope: Scope,
    options: TransactionOptions,
    keyed: KeyedCall | undefined,
    work: Work<Db, T>,
): Promise<{ result: T; hasBranch: boolean }> {
    const { id } = scope;
    let local: LocalBranch<Db> | undefined;
    try {
        local = await service.enter(scope, options.isolation).catch((error: unknown) => {
            throw error instanceof BranchRejectedError ? scope.abort("INITIATOR", error.message, error) : error;
        });
        const result = await service.run(scope, local, work);
        scope.finish();
        const hasBranch = local !== undefined && (local.used || scope.key !== undefined);
        if (local && hasBranch) {
            if (scope.key) scope.key.result = keyed?.textOf(result);
            if (scope.hooks.length > 0) service.watcher?.requireCapacity();
            local.list();
            await local.prepare();
        } else {
            await local?.rollBack();
        }
        scope.check();
        return { result, hasBranch };
    } catch (error) {
        scope.end();
        await local?.rollBack();
        const reply = await service.abort(scope, error);
        if (reply?.problem === "already-committed")
            throw new HeuristicOutcomeError(id, FOREIGN_COMMIT, { cause: error });
        if (reply) rejectHeuristics(id, reply);
        throw error;
    }
}

function requestCommit(service: Service<unknown>, scope: Scope, deadline: Deadline): Promise<Reply> {
    const request = { branches: scope.branches.members(), wait: isoDuration(ACKNOWLEDGEMENT_TIMEOUT) };
    return service.coordinators.post(`/${scope.id}/commit`, request, deadline);
}

async function commit(service: Service<unknown>, scope: Scope, deadline: Deadline): Promise<Reply> {
    const { id } = scope;
    const reply = await requestCommit(service, scope, deadline).catch((cause: unknown) => {
        throw new OutcomeUnknownError(id, { cause });
    });
    rejectHeuristics(id, reply);
    if (reply.status === 200 && reply.body.outcome === "COMMITTED") return reply;
    if (reply.problem === "transaction-aborted") {
        const reason = reply.body.reason ?? { code: "PRESUMED" };
        if (reason.code === "BRANCH_MISMATCH") reason.message ||= MISMATCH;
        throw new TransactionAbortedError(id, reason);
    }

    // A refusal proves nothing about an earlier attempt, so only a confirmed abort counts.
    const cause = refusal("commit", reply);
    const aborted = await service.abort(scope, cause);
    if (aborted?.body.outcome === "ABORTED") throw scope.abort("INITIATOR", cause.message, cause);
    if (reply.problem === "branch-mismatch" && aborted) throw new HeuristicOutcomeError(id, FOREIGN_COMMIT, { cause });
    throw new OutcomeUnknownError(id, { cause });
}
