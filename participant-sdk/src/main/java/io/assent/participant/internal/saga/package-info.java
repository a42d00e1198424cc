/**
 * Internal: runs sagas, their steps and their compensations, and keeps the records of the steps.
 *
 * <p>A coordinator stores which steps have joined a saga, decides whether the saga closes or is cancelled, and sends the
 * callbacks. This package adds two guarantees: a step is compensated exactly once if it has committed, and a saga does
 * not close with a step whose success the application has not seen.
 *
 * <h2>The life of a saga</h2>
 *
 * <ol>
 *   <li>At startup, {@link StepCatalog} finds the annotated methods and checks them.
 *   <li>{@link SagaInterceptor} runs a saga method in a {@code SagaScope}, which starts the saga and binds its context
 *       to the thread. {@link LraClient} decides how a saga may end, and {@code LraRequests} sends all requests to the
 *       coordinators.
 *   <li>The package {@code propagation} adds the saga to each outgoing request, which is a {@link SagaCall}. In the
 *       called service, a {@link ReceivedSaga} stands for it.
 *   <li>{@link StepRunner} advises each step. Its {@code StepRecorder} inserts a row into the {@link StepTable}, joins
 *       the saga and calls the step, all in one local transaction. A retry meets that row, and receives the stored
 *       result. {@code CallIds} explains how it finds the row of another nested saga.
 *   <li>The scope closes or cancels the saga, and the coordinator calls the {@code http.SagaEndpoint} of each step.
 *       {@link StepCallbacks} deletes the row, after a cancellation in one transaction with the compensation.
 * </ol>
 *
 * <h2>Doubts and receipts</h2>
 *
 * <p>Suppose that a request books a room, its response is lost, and the application books another hotel. Closing the
 * saga would keep both rooms. To detect such a <i>hidden step</i>, each saga method and each incoming request has a
 * {@link SagaWork}, which collects two kinds of evidence:
 *
 * <ul>
 *   <li>A {@code Doubt} is a call whose effect may differ from the result that the application has seen. It is kept
 *       under the ID of the call, so a successful retry resolves it. A doubt is <i>certain</i> if a step is known to be
 *       affected. A request that timed out is not, because it may have gone to a service without steps.
 *   <li>A <i>receipt</i> is a token that a step leaves at the coordinator and also returns to its caller. A missing one
 *       reveals a step that the SDK could not observe, such as one that a proxy has retried. See {@code StepReceipts}.
 * </ul>
 *
 * <p>A response passes both on to the caller, as {@code CallEffect} describes. When the saga method returns, a certain
 * doubt cancels the saga. Otherwise the coordinator compares the receipts with this initiator's steps (rule S14) or, if
 * any doubt remains, with all participants (S15).
 *
 * <h2>Idempotency keys</h2>
 *
 * <p>A call with a key is a {@code KeyedSaga}, which can continue the saga of an earlier call. {@code SagaKeyResolver}
 * finds that saga in the {@link SagaKeyTable}, whose rows {@link SagaKeys} maintains.
 *
 * <h2>Other threads</h2>
 *
 * <p>A result can also be lost inside the service, as when a circuit breaker gives up on a call that then succeeds. Work
 * that such a library runs is a {@link SagaTask}. Abandoning the task turns its successful calls into doubts.
 */
@NullMarked
package io.assent.participant.internal.saga;

import org.jspecify.annotations.NullMarked;
