// Waits until a committed transaction is visible, for its initiator and for a later call with the same idempotency key.
import { setTimeout as sleep } from "node:timers/promises";
import { HeuristicOutcomeError, TransactionInProgressError, warn } from "../api/errors.js";
import { rejectHeuristics } from "../coordinator/begin.js";
import type { CoordinatorClient, Reply } from "../coordinator/coordinators.js";
import { Connection } from "../database/connection.js";
import type { Participant } from "../database/participant-config.js";
import { Deadline } from "../support/deadline.js";

/** How long a call waits for all branches to acknowledge the commit. */
export const ACKNOWLEDGEMENT_TIMEOUT = 3000;
const VISIBILITY_TIMEOUT = 60_000;
const LOOKUP_TIMEOUT = 5000;
const INTERVAL = 100;
const MISSING =
    "It has this idempotency key, but this service's database does not have it. The work was not run. If the database " +
    "was restored, reconcile the other services' data. Otherwise give each environment its own coordinators.";

type Reread = (deadline: Deadline) => Promise<Reply>;

const isAcknowledged = ({ body }: Reply) => body.state === "COMMITTED";

/** Returns the first response that meets the condition, or nothing at the deadline. */
async function poll(id: string, first: Reply, reread: Reread, millis: number, until: (reply: Reply) => unknown) {
    const deadline = new Deadline(millis);
    let reply: Reply | undefined = first;
    while (!reply || !until(reply)) {
        if (deadline.left === 0) return undefined;
        await sleep(INTERVAL);
        reply = await reread(deadline).catch(() => undefined);
        if (reply) rejectHeuristics(id, reply);
    }
    return reply;
}

/** Waits until the resolver has committed the service's own branch, and returns whether it did so in time. */
export async function awaitVisibility(id: string, own: string, committed: Reply, reread: Reread): Promise<boolean> {
    const isVisible = (reply: Reply) =>
        isAcknowledged(reply) ||
        reply.body.branches?.some(({ participant, state }) => participant === own && state === "COMMITTED");
    if (await poll(id, committed, reread, VISIBILITY_TIMEOUT, isVisible)) return true;
    warn(
        `Transaction ${id} committed, but its changes are not yet visible in this service's database. ` +
            "Check the resolver.",
    );
    return false;
}

/** Lets a duplicate wait for the acknowledgements of a commit as the first call does, and returns the last response. */
export async function awaitAcknowledgements(coordinators: CoordinatorClient, id: string, committed: Reply) {
    const reread: Reread = (deadline) => coordinators.get(id, deadline);
    return (await poll(id, committed, reread, ACKNOWLEDGEMENT_TIMEOUT, isAcknowledged)) ?? committed;
}

/** Waits until the service's own database has a committed transaction's branch, and fails if it lacks that. */
export async function requireOwnBranch(
    coordinators: CoordinatorClient,
    own: Participant<unknown>,
    id: string,
    committed: Reply,
): Promise<void> {
    const branch = committed.body.branches?.find(({ participant }) => participant === own.id);
    if (!branch || !(await awaitVisibility(id, own.id, committed, (until) => coordinators.get(id, until)))) return;
    if (branch.vote === "READ_ONLY" || committed.body.heuristics?.some((resolved) => resolved.branch === own.id))
        return;
    // The record is deleted once the horizon has passed the transaction.
    const query =
        `SELECT 1 FROM assent_branch WHERE transaction_id = '${id}' AND participant = '${own.id}' AND fact = 'C' ` +
        `UNION ALL SELECT 1 FROM assent_meta WHERE meta_key = 'horizon:${id.slice(0, 16)}' AND meta_value >= '${id}'`;
    const rows = await Connection.use(own.database, new Deadline(LOOKUP_TIMEOUT), (connection) =>
        connection.rows(query),
    ).catch((cause: unknown) => {
        throw new TransactionInProgressError(id, { cause });
    });
    if (rows.length === 0) throw new HeuristicOutcomeError(id, MISSING);
}
