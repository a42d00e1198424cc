import { reasonOf, UsageError } from "../api/errors.js";
import { duration, rejectUnknown, type SagaOptions } from "../api/options.js";
import type { Fetch } from "../http/calls.js";
import { recordRejection } from "../http/incoming.js";
import { fetchInSaga } from "../http/propagation.js";
import { newToken, SagaWork } from "../scope/saga-work.js";
import type { Service } from "../service/service.js";
import { currentContext } from "../support/context.js";
import { handled } from "../support/intercept.js";

/** A saga as its callback sees it. */
export interface Saga {
    /** The ID under which operators find the saga. */
    readonly id: string;
    /** Calls another service in the saga. A write that fails or loses its response cancels the saga. */
    readonly fetch: Fetch;
}

export type SagaCallback<T> = (saga: Saga) => T | PromiseLike<T>;

const DEFAULT_TIMEOUT = "5m";
const IN_TRANSACTION =
    "A saga cannot run inside a transaction or a step, which could roll back after the saga has closed. " +
    "Make that work a step of the saga.";
const UNPROPAGATED =
    "The caller has a saga that it did not send, and a new one would survive its cancellation. " +
    "List this host in the caller's assent.propagation.hosts, propagationHosts or propagation_hosts. " +
    "For independent work, use assent.outside().";

/** Runs the callback in the current saga. Without one, it starts a saga, and closes or cancels it. */
export async function runSaga<T>(
    service: Service<unknown>,
    options: SagaOptions,
    callback: SagaCallback<T>,
): Promise<T> {
    const context = currentContext();
    context?.reject(IN_TRANSACTION);
    if (context?.local?.open) throw new UsageError(IN_TRANSACTION);
    if (context?.sagaWithheld) throw recordRejection(new UsageError(UNPROPAGATED));
    rejectUnknown(options, ["name", "key", "timeout"]);
    const timeout = duration("timeout", options.timeout ?? DEFAULT_TIMEOUT);
    if (SagaWork.current) return runIn(service, SagaWork.current, callback);

    const { sagas } = service;
    const url = await sagas.start(options.name ?? service.name ?? "saga", String(options.key ?? ""), timeout);
    const work = new SagaWork(url, newToken());
    let result: T;
    try {
        result = await runIn(service, work, callback).finally(() => work.end());
        work.check();
    } catch (error) {
        await sagas.cancel(work, reasonOf(error));
        throw error;
    }
    await sagas.close(work);
    return result;
}

function runIn<T>(service: Service<unknown>, work: SagaWork, callback: SagaCallback<T>): Promise<T> {
    const saga: Saga = { id: work.id, fetch: (input, init) => handled(fetchInSaga(work, service, input, init)) };
    return work.track("A callback of assent.saga", async () => {
        try {
            const result = await work.run(async () => await callback(saga));
            work.check();
            return result;
        } catch (error) {
            work.fail(reasonOf(error), error);
            throw error;
        }
    });
}
