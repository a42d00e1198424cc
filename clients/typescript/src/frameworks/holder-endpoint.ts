// The endpoint at which the coordinators have held branches prepared or discarded. A held branch stays open in this
// process for several calls of its transaction.
import type { IncomingMessage } from "node:http";
import { BranchRejectedError, messageOf, warn } from "../api/errors.js";
import { TRANSACTION_ID } from "../api/options.js";
import { type Assent, serviceOf } from "../assent.js";
import { problem, PROBLEM_JSON } from "../http/problems.js";
import type { Holder } from "../service/holder.js";
import type { Service } from "../service/service.js";
import { Deadline } from "../support/deadline.js";
import { ownResponse, type OwnResponse } from "./own-response.js";

/** A coordinator's message, before its validation. */
type Message = Partial<Record<"transaction" | "branch" | "type" | "token" | "calls", unknown>> | null;

const MAX_MESSAGES = 256;
const MAX_BYTES = 512 * 1024;
const TIMEOUT = 5000;
/**
 * How long the first reply waits for the others. It cannot wait for all, because one prepare may need a lock of another
 * branch, which commits only after its own reply.
 */
const LINGER = 20;

const invalid = () =>
    new BranchRejectedError(400, "invalid-request", "Send a POST request with a JSON list of messages.");
const tooLarge = () => new BranchRejectedError(413, "too-large", "Send at most 256 messages and 512 KiB.");

/**
 * Responds to a coordinator's messages for held branches.
 *
 * @param parsedBody returns the body if a parser of the application has already read it
 */
export async function serveMessages(
    instances: Assent<unknown>[],
    request: IncomingMessage,
    parsedBody: () => unknown,
): Promise<OwnResponse> {
    try {
        const replies = await handleMessages(instances.map(serviceOf), request, parsedBody);
        return ownResponse(200, "application/json", JSON.stringify({ replies }));
    } catch (error) {
        if (!(error instanceof BranchRejectedError)) throw error;
        return ownResponse(error.status, PROBLEM_JSON, problem(error));
    }
}

/** Handles the messages concurrently, and returns the replies that are ready in time. */
async function handleMessages(
    services: Service<unknown>[],
    request: IncomingMessage,
    parsedBody: () => unknown,
): Promise<object[]> {
    const holders = await authenticate(services, request);
    const deadline = new Deadline(TIMEOUT);
    const messages = await deadline.race(readMessages(request, parsedBody), invalid);
    const replies: object[] = [];
    const running: Promise<unknown>[] = [];
    for (const message of messages) {
        const { transaction, branch } = message ?? {};
        const reply = replyTo(holders.get(branch), message);
        if (reply) running.push(reply.then((content) => replies.push({ transaction, branch, ...content })));
    }
    if (running.length > 0) await waitFor(Promise.race(running), deadline);
    if (running.length > 1) await waitFor(Promise.all(running), deadline.atMost(LINGER));
    return replies;
}

/** Ignores a timeout or a failure, because the coordinator repeats a message that has no reply. */
function waitFor(work: Promise<unknown>, deadline: Deadline): Promise<unknown> {
    return deadline.race(work, () => new Error("The reply is late")).catch(() => {});
}

/** Returns the holders for which the request has credentials, by participant ID. */
async function authenticate(
    services: Service<unknown>[],
    { headers }: IncomingMessage,
): Promise<Map<unknown, Holder<unknown>>> {
    const holders = new Map<unknown, Holder<unknown>>();
    for (const { participant, holder } of services) {
        const permitted = await holder?.access
            .permits(headers)
            .catch((error: unknown) => warn(`A coordinator's message could not be authenticated: ${messageOf(error)}`));
        if (holder && permitted) holders.set(participant?.id, holder);
    }
    if (holders.size > 0) return holders;
    const message = "A message needs the service's secret, or a current signature for its participant.instanceUrl.";
    throw new BranchRejectedError(401, "unauthenticated", message);
}

async function readMessages(request: IncomingMessage, parsedBody: () => unknown): Promise<Message[]> {
    let body = request.readableEnded ? await parsedBody() : await readBody(request);
    try {
        if (typeof body === "string" || Buffer.isBuffer(body)) body = JSON.parse(body.toString());
    } catch {
        throw invalid();
    }
    const { messages } = (body ?? {}) as { messages?: Message[] };
    if (request.method !== "POST" || !Array.isArray(messages) || messages.length === 0) throw invalid();
    if (messages.length > MAX_MESSAGES) throw tooLarge();
    return messages;
}

async function readBody(request: AsyncIterable<Buffer>): Promise<Buffer> {
    const chunks = [];
    let size = 0;
    // Leaving the loop early would close the connection before the response.
    for await (const chunk of request) if ((size += chunk.length) <= MAX_BYTES) chunks.push(chunk);
    if (size > MAX_BYTES) throw tooLarge();
    return Buffer.concat(chunks);
}

/**
 * Handles one message, or returns nothing if it is invalid. A successful prepare reports a state and no YES vote. The
 * coordinator then asks the resolver for the vote, which proves that the resolver can reach the branch to complete it.
 */
function replyTo(holder: Holder<unknown> | undefined, message: Message): Promise<object> | undefined {
    const id = message?.transaction;
    if (!holder || typeof id !== "string" || !TRANSACTION_ID.test(id)) return undefined;
    if (message?.type === "ABORT") return holder.abort(id).then(() => ({ type: "ACK" }));
    if (message?.type !== "PREPARE") return undefined;
    return holder
        .prepare(id, message)
        .then((reason) =>
            reason === undefined ? { type: "STATE", state: "PREPARED" } : { type: "VOTE", vote: "NO", reason },
        );
}
