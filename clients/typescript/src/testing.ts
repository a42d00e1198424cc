import { UsageError } from "./api/errors.js";
import { rejectUnknown } from "./api/options.js";
import { type Assent, serviceOf } from "./assent.js";
import { detached } from "./support/context.js";
import { LocalCoordinator } from "./testing/local-coordinator.js";
import { LocalSagas } from "./testing/local-sagas.js";

export interface LocalOptions {
    /** Responds to the calls of `tx.fetch` in place of the other services. A success counts as a branch. */
    fetch?: ((request: Request) => Response | Promise<Response>) | undefined;
}

export interface LocalTransactions {
    /**
     * Plays the caller of a route. `send` must send its request with `headers`. When it returns, the route's work
     * commits unless its branch has failed.
     */
    call<T>(send: (headers: Record<string, string>) => T | PromiseLike<T>): Promise<T>;
    /** Returns the instance to its coordinators. */
    restore(): void;
}

/** One coordinator serves all instances, so that the services of one test can call each other. */
const coordinator = new LocalCoordinator();
const localSagas = new LocalSagas();
let stubs = 0;

/**
 * Makes an instance run its transactions and branches as local transactions, for a unit test.
 *
 * The instance then needs only its database. It rejects the calls of real transactions.
 *
 * @example
 * const local = useLocalTransactions(assent);
 * await local.call((headers) => fetch(`${url}/accounts/ann`, { method: "POST", headers }));
 */
export function useLocalTransactions(assent: Assent<unknown>, options: LocalOptions = {}): LocalTransactions {
    if (process.env["NODE_ENV"] === "production")
        throw new UsageError("useLocalTransactions() is for tests, but NODE_ENV is production. Remove the call.");
    rejectUnknown(options, ["fetch"]);
    const service = serviceOf(assent);
    const { inUnitTest, coordinators, participant, send, watcher, sagas } = service;
    const stub = options.fetch;
    service.inUnitTest = true;
    service.coordinators = coordinator.client(service.holder);
    service.participant = participant && { ...participant, ...coordinator.database() };
    service.watcher &&= coordinator.watcher;
    service.sagas = localSagas;
    if (stub) service.send = async (request) => asBranch(await detached(() => stub(request)));
    return {
        async call(send) {
            const id = coordinator.begin();
            try {
                const result = await send({ "assent-transaction": id });
                await coordinator.end(id, "COMMITTED");
                return result;
            } finally {
                await coordinator.end(id, "ABORTED");
            }
        },
        restore: () => void Object.assign(service, { inUnitTest, coordinators, participant, send, watcher, sagas }),
    };
}

function asBranch({ body, status, ok, headers }: Response): Response {
    const response = new Response(body, { status, headers });
    if (ok) response.headers.append("assent-branch", `"stub-${++stubs}";endpoint="local";calls=1`);
    return response;
}
