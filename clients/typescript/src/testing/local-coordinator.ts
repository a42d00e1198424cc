import { randomBytes } from "node:crypto";
import {
    type AbortReason,
    BranchRejectedError,
    messageOf,
    TransactionAbortedError,
    UsageError,
} from "../api/errors.js";
import type { CoordinatorClient, Reply } from "../coordinator/coordinators.js";
import type { Connection } from "../database/connection.js";
import { type Dialect, secondCall } from "../database/dialects.js";
import { findIrreversibleWrite } from "../database/engines.js";
import type { KeyRow } from "../scope/key-row.js";
import type { Participant } from "../database/participant-config.js";
import type { Hook } from "../scope/scope.js";
import { type CommitWatcher, runHooks } from "../service/after-commit.js";
import type { Holder } from "../service/holder.js";

type Outcome = "COMMITTED" | "ABORTED";

interface LocalTransaction {
    readonly id: string;
    /** The connections of the participants, and the statement that commits each one that is prepared. */
    readonly branches: Map<string, { connection: Connection<unknown>; commit?: string }>;
    /** The holders of the services that have enlisted. */
    readonly holders: Set<Holder<unknown>>;
    readonly hooks: Hook[];
    outcome?: Outcome;
    reason?: AbortReason;
    ended?: Promise<void>;
}

/** The number of transactions, and of idempotency keys, after which the oldest is forgotten. */
const REMEMBERED = 10_000;

/**
 * Stands in for the coordinators and the resolvers in a unit test.
 *
 * A prepared branch is a local transaction that is still open. It keeps its connection until the outcome is known.
 */
export class LocalCoordinator {
    private readonly transactions = new Map<string, LocalTransaction>();

    readonly watcher: CommitWatcher = {
        requireCapacity() {},
        findAborted: () => Promise.resolve([]),
        watch: ({ id, hooks }) => this.transactions.get(id)?.hooks.push(...hooks),
    };

    begin(): string {
        const id = randomBytes(20).toString("hex");
        remember<LocalTransaction>(this.transactions, id, { id, branches: new Map(), holders: new Set(), hooks: [] });
        return id;
    }

    /** Decides the outcome unless it is decided, and waits until the prepared branches have it. */
    async end(id: string, outcome: Outcome, message?: string): Promise<void> {
        const transaction = this.transactions.get(id);
        if (!transaction) return;
        const veto = outcome === "COMMITTED" && !transaction.outcome ? await prepareHeld(transaction) : undefined;
        if (transaction.outcome) return transaction.ended?.catch(() => {});
        transaction.outcome = veto ? "ABORTED" : outcome;
        transaction.reason = veto ? { code: "VOTE_NO", message: veto } : { code: "INITIATOR", message };
        const discarded = Promise.all([...transaction.holders].map((holder) => holder.abort(id)));
        await (transaction.ended = discarded.then(() => complete(transaction)));
        if (veto) throw new TransactionAbortedError(id, transaction.reason);
    }

    /** Returns a replacement for a service's client of the coordinators, with idempotency keys of its own. */
    client(holder: Holder<unknown> | undefined): CoordinatorClient {
        const keys = new Map<string, { id: string; request: string }>();
        return {
            get: (id) => {
                const outcome = this.transactions.get(id)?.outcome;
                return Promise.resolve(reply(200, { id, outcome, state: outcome ?? "ACTIVE" }));
            },
            post: async (path, content, _, key) => {
                const [, id, action] = path.split("/");
                if (id && holder && action === "branches") this.transactions.get(id)?.holders.add(holder);
                if (id) return this.handle(id, action, content);
                const { labels, ...options } = content as { labels: Record<string, string> };
                const request = JSON.stringify([options, labels["assent.fingerprint"]]);
                const earlier = key === undefined ? undefined : keys.get(key);
                if (earlier && earlier.request !== request) return reply(422, {}, "idempotency-conflict");
                const outcome = earlier && this.transactions.get(earlier.id)?.outcome;
                if (earlier) return reply(200, { id: earlier.id, outcome, state: outcome ?? "ACTIVE" });
                const begun = this.begin();
                if (key !== undefined) remember(keys, key, { id: begun, request });
                return reply(201, { id: begun });
            },
        };
    }

    private async handle(id: string, action: string | undefined, content: { message?: string }): Promise<Reply> {
        const transaction = this.transactions.get(id);
        if (!transaction) return reply(404, {}, "not-found");
        if (action === "branches") return transaction.outcome ? reply(409, {}, "not-active") : reply(201, {});
        const requested = action === "commit" ? "COMMITTED" : "ABORTED";
        await this.end(id, requested, content.message).catch(() => {});
        const { outcome, reason } = transaction;
        if (outcome === requested) return reply(200, { outcome, state: outcome });
        return reply(409, { reason }, outcome === "ABORTED" ? "transaction-aborted" : "already-committed");
    }

    /** Returns replacements for a participant's statements, with a table of idempotency keys of its own. */
    database(): Required<Pick<Participant<unknown>, "dialect" | "findKey">> {
        const rows = new Map<string, KeyRow>();
        return {
            dialect: (...parameters) => {
                const dialect = this.dialect(...parameters);
                const prepare = async (key?: KeyRow) => {
                    await dialect.prepare();
                    if (key) remember(rows, key.key, key);
                };
                return { ...dialect, prepare };
            },
            findKey: (key) => {
                const row = rows.get(key);
                return row && this.transactions.get(row.transaction)?.outcome === "COMMITTED" ? row : undefined;
            },
        };
    }

    /** Creates the statements of a branch. MySQL uses XA with a one-phase commit, which has the rules of a branch. */
    private readonly dialect = (
        connection: Connection<unknown>,
        id: string,
        participant: string,
        postgres: boolean,
    ): Dialect => {
        const xid = `'${id}', '${participant}'`;
        const query = (sql: string) => connection.query(sql);
        const branches = () => {
            const transaction = this.transactions.get(id);
            if (transaction && !transaction.outcome) return transaction.branches;
            const message = `${participant} is in a test with local transactions, and ${id} is not an active one of them.`;
            throw new BranchRejectedError(409, "transaction-over", message);
        };
        return {
            afterPrepare: "keep",
            async enter(isolation, millis) {
                const earlier = branches().get(participant)?.connection;
                if (earlier && earlier !== connection && !earlier.released) throw secondCall(participant);
                branches().set(participant, { connection });
                const level = isolation ? `ISOLATION LEVEL ${isolation}` : "";
                const begin = `BEGIN ${level}; SET LOCAL statement_timeout = ${millis}; SELECT pg_backend_pid()`;
                if (postgres) return (await query(begin))[0];
                if (level) await query(`SET TRANSACTION ${level}`);
                await query(`XA START ${xid}`);
            },
            check: () => (postgres ? query("SELECT 1") : Promise.resolve()),
            async prepare() {
                const write = postgres ? undefined : await findIrreversibleWrite(query);
                if (write) throw new UsageError(write);
                await query(postgres ? "SET CONSTRAINTS ALL IMMEDIATE" : `XA END ${xid}`);
                branches().set(participant, { connection, commit: postgres ? "COMMIT" : `XA COMMIT ${xid} ONE PHASE` });
            },
            async rollBack() {
                if (!postgres) await query(`XA END ${xid}`);
                await query(postgres ? "ROLLBACK" : `XA ROLLBACK ${xid}`);
            },
        };
    };
}

/** Prepares the held branches, and returns the reason if one fails. */
async function prepareHeld({ id, holders }: LocalTransaction): Promise<string | undefined> {
    for (const holder of holders) {
        const veto = await holder.prepare(id, holder.listingOf(id) ?? {});
        if (veto) return veto;
    }
    return undefined;
}

/** Commits the prepared branches, or rolls them back by closing their connections. */
async function complete(transaction: LocalTransaction): Promise<void> {
    let failure: Error | undefined;
    for (const [branch, { connection, commit }] of transaction.branches) {
        if (!commit) continue;
        try {
            if (transaction.outcome === "COMMITTED") await connection.query(commit);
        } catch (error) {
            failure = error as Error;
            transaction.outcome = "ABORTED";
            transaction.reason = { code: "VOTE_NO", branch, message: messageOf(error) };
        }
        await connection.release(transaction.outcome === "ABORTED");
    }
    transaction.branches.clear();
    if (failure) throw failure;
    if (transaction.outcome === "COMMITTED") await runHooks(transaction.hooks.splice(0));
}

function reply(status: number, body: Reply["body"], problem = ""): Reply {
    return { status, body, problem, repeated: false };
}

function remember<T>(map: Map<string, T>, key: string, value: T): void {
    map.set(key, value);
    if (map.size > REMEMBERED) map.delete(map.keys().next().value!);
}
