package io.assent.participant.initiator;

import io.assent.protocol.api.Headers;
import io.assent.protocol.wire.HeaderValues;
import org.springframework.http.HttpHeaders;

/**
 * Marks a call as one without which the current transaction can commit. If the called service responds with status 400
 * or above, it undoes the work of that call, and the caller can catch the error and continue.
 *
 * {@snippet :
 * try {
 *     stock.post().uri("/items/tea/take").headers(OptionalCall::mark).retrieve().toBodilessEntity();
 * } catch (HttpClientErrorException.Conflict outOfStock) {
 *     backOrders.add("tea");
 * }
 * }
 *
 * <p>Declarative clients use {@link OptionalExchange} or {@link OptionalFeignCall}, and gRPC stubs use
 * {@code GrpcCallOptions}.
 *
 * <p>The call's actions are cancelled, and its callbacks see a rollback. The work stays only if the called method
 * declares {@code noRollbackFor} for its exception, which for a checked exception must be on {@code @Branch}. A call
 * that succeeds is an ordinary part of the transaction, and the mark has no effect outside a transaction.
 *
 * <p>The transaction still aborts in these cases:
 *
 * <ul>
 *   <li>The service has changed data in a third one, except by an optional call that was itself undone.
 *   <li>A method rolls back, but the response is asynchronous or has a status below 400.
 *   <li>A method has returned, and a parallel call uses the branch before the error response. Throw inside the method,
 *       or make the calls in sequence.
 *   <li>The branch cannot be opened, loses its connection or is the victim of a deadlock.
 * </ul>
 *
 * <p>The work of a call without a response never commits. The transaction continues, but aborts at the commit if the
 * service has completed the call by then.
 */
public final class OptionalCall {

    private OptionalCall() {}

    /** Sets the headers {@code Assent-Optional: ?1} and {@code Assent-Undo: ?1} on a request. */
    public static void mark(HttpHeaders headers) {
        headers.set(Headers.OPTIONAL, HeaderValues.TRUE);
        headers.set(Headers.UNDO, HeaderValues.TRUE);
    }
}
