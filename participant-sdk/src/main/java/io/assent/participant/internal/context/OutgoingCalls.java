package io.assent.participant.internal.context;

import io.assent.protocol.AbortReason;
import io.assent.protocol.wire.AbortLabel;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the HTTP calls that this service makes to others in one transaction. The SDK's interceptors report each call,
 * and the code that commits or responds asks three questions:
 *
 * <ul>
 *   <li>Is a call still in flight? A commit could miss its work.
 *   <li>May a call have made or read uncommitted changes? This is assumed until the call is <i>confirmed as
 *       unchanged</i>, by the parameter {@code unchanged} in the {@code Assent-Branch} header of its response.
 *   <li>Which call has failed? That serves only to explain an abort.
 * </ul>
 *
 * <p>This class is thread-safe.
 */
public final class OutgoingCalls {

    private final RollbackMark rollback;
    private final boolean repeatable;
    private final Queue<Consumer<String>> writeListeners = new ConcurrentLinkedQueue<>();
    private int inFlight;

    /** The number of sent requests whose response has not confirmed them as unchanged. */
    private int unconfirmedRequests;

    /** The sum of the counts passed to {@link #confirmUnchanged}. */
    private int confirmedReports;

    private volatile boolean closed;
    private volatile @Nullable String lostCall;
    private volatile @Nullable FailedCall lastFailure;

    /** The call that has marked the transaction rollback-only, if the mark is due to a call. */
    private volatile @Nullable FailedCall fatalFailure;

    /**
     * Creates the tracker of a new context.
     *
     * @param repeatable whether the transaction can still commit after a call has received no response
     */
    public OutgoingCalls(RollbackMark rollback, boolean repeatable) {
        this.rollback = rollback;
        this.repeatable = repeatable;
    }

    public boolean areRepeatable() {
        return repeatable;
    }

    /** Counts a call as in flight until {@link #end}. Returns false instead if the context has ended. */
    public synchronized boolean tryBegin() {
        if (!closed) {
            inFlight++;
        }
        return !closed;
    }

    public synchronized void end() {
        inFlight--;
    }

    /**
     * Marks the transaction rollback-only if a call is in flight, because a commit could miss its work. Does nothing if
     * calls are repeatable, since the transaction may then commit without a response.
     */
    public synchronized void abortIfInFlight() {
        if (inFlight > 0 && !repeatable) {
            rollback.set("A call on another thread was still in flight when the method finished. Wait for it"
                    + " with join() or block(), or leave a host that takes no part out of"
                    + " assent.propagation.hosts");
        }
    }

    /** Rejects further calls, because the context has ended, and applies {@link #abortIfInFlight}. */
    public synchronized void close() {
        if (!closed) {
            closed = true;
            abortIfInFlight();
        }
    }

    public boolean isClosed() {
        return closed;
    }

    /** Records a request. It counts as having made or read changes until its response confirms otherwise. */
    public synchronized void requestSent() {
        unconfirmedRequests++;
    }

    /**
     * Records a response which confirms that its request has neither made nor read changes.
     *
     * @param reportsInResponse the sum of the {@code seen} counts in the response's {@code Assent-Branch} header
     */
    public synchronized void confirmUnchanged(int reportsInResponse) {
        unconfirmedRequests--;
        confirmedReports += reportsInResponse;
    }

    /** Returns whether a request that this class has seen may have made or read changes. */
    public synchronized boolean mayHaveUsedChanges() {
        return unconfirmedRequests > 0;
    }

    /**
     * Returns whether every call is confirmed as unchanged. A call can bypass this class, as one of the application's
     * own HTTP client does. Such a call may have written, so the result is false if its response has reported a branch.
     *
     * @param totalReports the sum of the {@code seen} counts of all responses, including those of calls that have
     *     bypassed this class
     */
    synchronized boolean areAllConfirmedUnchanged(int totalReports) {
        boolean hasUnseenCalls = totalReports != confirmedReports;
        return !mayHaveUsedChanges() && !hasUnseenCalls;
    }

    /** Records that a call to the given host may have changed data. */
    public void recordWrite(String host) {
        writeListeners.forEach(listener -> listener.accept(host));
    }

    /** Passes the host of each writing call to the listener, until the returned action runs. */
    public Runnable onWrite(Consumer<String> listener) {
        writeListeners.add(listener);
        return () -> writeListeners.remove(listener);
    }

    /** Records a call whose response has not reached the application, in order to explain a later abort. */
    public void lostResponse(String request) {
        lostCall = request;
    }

    /** Returns the last call whose {@linkplain #lostResponse response was lost}, or null. */
    public @Nullable String lostCall() {
        return lostCall;
    }

    /** Records a failed call, after which the application may still commit. */
    public void failed(FailedCall call) {
        lastFailure = call;
    }

    /** Marks the transaction rollback-only because of a failed call. Only the first reason is kept. */
    public void abort(AbortReason reason, AbortLabel label) {
        if (rollback.set(reason)) {
            fatalFailure = new FailedCall(label, reason.message(), null);
        }
    }

    /**
     * Returns the call that is the first cause of an abort, if a call is.
     *
     * @param thrown the exception that has ended the application's work, or null
     */
    public Optional<FailedCall> causeOfAbort(@Nullable Throwable thrown) {
        return Optional.ofNullable(fatalFailure)
                .or(() -> Optional.ofNullable(lastFailure).filter(call -> thrown != null && call.hasLedTo(thrown)));
    }
}
