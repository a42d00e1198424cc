package io.assent.participant.action;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The try, confirm and cancel operations of one kind of action. Declare a handler as a singleton bean, and pass it to
 * {@link Actions#run}.
 *
 * <p>Every call of {@link #reserve} is followed by {@link #confirm} or by {@link #cancel}, never by both. These two
 * methods may be called repeatedly and concurrently, on any instance of the service, and after a restart. They are
 * retried until they return normally or throw a {@link PermanentActionException}.
 *
 * <p>All three methods run outside the distributed transaction and outside any local transaction. The bean name, the
 * argument and the result are stored in the database. Keep the name and the JSON form of both types compatible while
 * actions are pending.
 *
 * <p>Each method receives a deserialized copy of the argument, and its HTTP requests have no Assent headers. If the
 * connection pool disables auto-commit, code that does not use {@code JdbcTemplate}, MyBatis or jOOQ must commit its
 * own changes.
 *
 * @param <A> the type of the argument
 * @param <R> the type of the reservation's result, or {@link Void}
 */
public interface ActionHandler<A, R extends @Nullable Object> {

    /**
     * Makes a reservation that guarantees that {@link #confirm} can succeed. This is the try operation. It is called at
     * most once for each action, on the thread that calls {@link Actions#run}.
     *
     * @param id the action's unique ID, which should identify the reservation in the other system
     * @return the value that {@link #confirm} receives
     */
    R reserve(UUID id, A argument);

    /** Makes the reservation final after the transaction has committed. Must be idempotent. */
    void confirm(UUID id, A argument, R result);

    /**
     * Releases the reservation. Must be idempotent.
     *
     * <p>The request of {@link #reserve} may have failed, may never have been sent, or may still be on its way. This
     * method must succeed in all three cases, and must prevent a late request from leaving a reservation. It does not
     * receive the result, which a crash can lose.
     */
    void cancel(UUID id, A argument);
}
