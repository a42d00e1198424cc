import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { HeuristicOutcomeError, TransactionInProgressError, UsageError } from "../api/errors.js";
import { isoDuration, TRANSACTION_ID, type TransactionOptions } from "../api/options.js";
import { Deadline } from "../support/deadline.js";
import { type CoordinatorClient, refusal, type Reply } from "./coordinators.js";

const BEGIN_TIMEOUT = 10_000;
const MAX_ATTEMPTS = 100;
/** The time that a coordinator may need to abort a transaction after its deadline. */
const GRACE = 2000;

export const hash = (text: string) => createHash("sha256").update(text).digest("hex");

/** The response to a begin request. */
interface BeginReply extends Reply {
    id: string;
    /** Whether this request created the transaction. Otherwise, an earlier one with the same key did. */
    created: boolean;
}

/** Sends the begin request, with a value for `Idempotency-Key` if one is given. */
type SendBegin = (key?: string) => Promise<BeginReply>;

/** A new transaction, or the earlier one that has committed with the same key. */
export interface Begun {
    id: string;
    committed?: Reply;
}

const isUndecidedDuplicate = ({ created, body }: BeginReply) => !created && !body.outcome;

/** Begins a transaction, unless one has committed with the key, which `qualifiedKey` has returned. */
export async function begin(
    coordinators: CoordinatorClient,
    initiator: string | undefined,
    options: TransactionOptions,
    timeout: number,
    key: string | undefined,
): Promise<Begun> {
    const { fingerprint, protocol, name } = options;
    const labels = { ...options.labels, ...(fingerprint != null && { "assent.fingerprint": hash(fingerprint) }) };
    const request = { protocol, name, initiator, labels, timeout: isoDuration(timeout) };
    const send: SendBegin = async (header) =>
        requireBegun(await coordinators.post("", request, new Deadline(BEGIN_TIMEOUT), header));
    if (key === undefined) return { id: (await send()).id };
    return beginOnce(coordinators, send, key, new Deadline(timeout + GRACE));
}

function requireBegun(reply: Reply): BeginReply {
    const { id = "" } = reply.body;
    if (reply.status > 201 || !TRANSACTION_ID.test(id)) throw refusal("begin a transaction", reply);
    return { ...reply, id, created: reply.status === 201 };
}

/** Validates an idempotency key, and makes it distinct from the keys of other services. */
export function qualifiedKey(initiator: string | undefined, key: string | number): string {
    if (!(typeof key === "string" ? key.trim() : Number.isSafeInteger(key)))
        throw new UsageError("idempotencyKey must be a string that is not blank, or an integer.");
    if (!initiator) throw new UsageError("An idempotency key belongs to a service. Set the name option of Assent.");
    return hash(`${initiator}\n${key}`);
}

/** Begins an attempt only after all earlier ones with this key have aborted, so that at most one commits. */
async function beginOnce(
    coordinators: CoordinatorClient,
    send: SendBegin,
    key: string,
    deadline: Deadline,
): Promise<Begun> {
    for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
        const sendAttempt = () => send(`${key}-${attempt}`);
        const first = await sendAttempt();
        if (first.repeated && isUndecidedDuplicate(first)) {
            // The lost request probably began it, so nobody would end it. Aborting a real duplicate is also safe.
            const message = "The response to its begin request was lost";
            await coordinators.post(`/${first.id}/abort`, { message }, deadline);
        }
        const reply = await awaitOutcomeOfDuplicate(first, sendAttempt, deadline);
        if (reply.created) return { id: reply.id };
        rejectHeuristics(first.id, reply);
        if (reply.body.outcome === "COMMITTED") return { id: first.id, committed: reply };
        if (reply.body.outcome !== "ABORTED") throw new TransactionInProgressError(first.id);
    }
    throw new UsageError(
        `All ${MAX_ATTEMPTS} attempts with this idempotency key aborted. Fix the cause, and use a new key.`,
    );
}

/** Repeats a begin request for as long as it finds an existing transaction without an outcome. */
async function awaitOutcomeOfDuplicate(
    first: BeginReply,
    resend: () => Promise<BeginReply>,
    deadline: Deadline,
): Promise<BeginReply> {
    let reply = first;
    for (let pause = 20; isUndecidedDuplicate(reply); pause = Math.min(500, pause * 2)) {
        if (deadline.left === 0) throw new TransactionInProgressError(first.id);
        await sleep(pause);
        reply = await resend().catch((cause: unknown) => {
            throw new TransactionInProgressError(first.id, { cause });
        });
    }
    return reply;
}

export function rejectHeuristics(id: string, { body }: Reply): void {
    const open = body.heuristics?.filter((heuristic) => !heuristic.resolved) ?? [];
    if (open.length > 0) throw new HeuristicOutcomeError(id, `These branches contradict it: ${JSON.stringify(open)}`);
}
