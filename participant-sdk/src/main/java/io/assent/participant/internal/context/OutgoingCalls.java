package io.assent.participant.internal.context;

import io.assent.protocol.AbortReason;
import io.assent.protocol.wire.AbortLabel;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Tracks the business calls that are made in one context. This class is thread-safe. */
public final class OutgoingCalls {

    private final RollbackMark rollback;
    private final boolean repeatable;
    private final Queue<Consumer<String>> writeListeners = new ConcurrentLinkedQueue<>();
    private int inFlight;

    /** The requests for which no response has confirmed that they used no changes. */
    private int unconfirmed;

    /** The reports of branches in the responses that have confirmed it. */
    private int unchangedReports;

    private volatile boolean closed;
    private volatile @Nullable String lostCall;
    private volatile @Nullable FailedCall lastFailure;

    /** The call that has marked the transaction rollback-only, if the mark is due to a call. */
    private volatile @Nullable FailedCall fatalFailure;

    /** Creates the tracker. With repeatable calls, the transaction can commit after a lost response. */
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

    /** Marks the transaction rollback-only if a call is in flight, because a commit could miss its work. */
    public synchronized void abortIfInFlight() {
        if (inFlight > 0 && !repeatable) {
            rollback.set("A call on another thread was still in flight when the method finished. Wait for it"
                    + " with join() or block(), or leave a host that takes no part out of"
                    + " assent.propagation.hosts");
        }
    }

    /** Rejects further calls, because the context has ended. A call in flight aborts the transaction. */
    public synchronized void close() {
        if (!closed) {
            closed = true;
            abortIfInFlight();
        }
    }

    public boolean isClosed() {
        return closed;
    }

    /** Records a request, which may change a known branch without that branch enlisting (rule L9). */
    public synchronized void requestSent() {
        unconfirmed++;
    }

    /** Records a response that confirms that its request used no changes, with its number of reports of branches. */
    public synchronized void confirmUnchanged(int reports) {
        unconfirmed--;
        unchangedReports += reports;
    }

    /** Returns whether any request may have made or read changes. */
    public synchronized boolean mayHaveUsedChanges() {
        return unconfirmed > 0;
    }

    /** Returns whether no request has used changes. An application's own HTTP client can add further reports. */
    synchronized boolean areUnchanged(int reports) {
        return unconfirmed == 0 && reports == unchangedReports;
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
