package io.assent.coordinator.leader;

import io.assent.protocol.Outcome;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Phase;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The leader's mutable state for one transaction of its {@link TransactionTable}. */
final class TransactionEntry {

    private static final int MAX_DEFERRED = 64;

    private final Transaction.Description description;
    private volatile CoordinatorRole role;
    private volatile Map<String, Transaction.DeliveryStatus> deliveryStatuses = Map.of();
    private volatile long abortedAt;
    private volatile long completedAt;
    private final List<Request.OfTransaction> deferred = new ArrayList<>(0);
    private volatile @Nullable CompletableFuture<LeaderResponse> beginResponse;
    private long timerAt;
    private volatile long phaseSince;
    private long commitSince;
    private OptionalLong heldSince = OptionalLong.empty();
    private boolean unusedLease;
    private Set<String> proven = Set.of();
    private final CompactTimeline timeline = new CompactTimeline();
    private volatile List<Transaction.Resolution> resolutions = List.of();
    private volatile @Nullable TransactionNote inherited;
    private NoteRows.@Nullable Stored note;
    private boolean stuck;

    TransactionEntry(CoordinatorRole role, Transaction.Description description, long nanos) {
        this.role = role;
        this.description = description;
        phaseSince = nanos;
        commitSince = nanos;
    }

    CoordinatorRole role() {
        return role;
    }

    void setRole(CoordinatorRole next, long now) {
        if (role.outcome() == null && next.outcome() == Outcome.ABORTED) {
            abortedAt = now;
        }
        role = next;
    }

    Transaction.Description description() {
        return description;
    }

    /** Returns the members that have reported their commit to a pause, perhaps without acknowledging it (C9). */
    Set<String> proven() {
        return proven;
    }

    void markProven(String participant) {
        proven = Stream.concat(proven.stream(), Stream.of(participant)).collect(Collectors.toUnmodifiableSet());
    }

    /** Returns whether the transaction was leased and then released. It is not counted or listed as an abort. */
    boolean isUnusedLease() {
        return unusedLease;
    }

    /** Records that the initiator has released the transaction, unless it has been used or has ended. */
    void markReleased() {
        unusedLease |= role.phase() == Phase.ACTIVE && role.members().isEmpty();
    }

    /** Returns the decision time, or 0. The role has none for most aborts, because they are not logged with one. */
    long decidedAt() {
        long logged = role.decidedAt();
        return logged != 0 ? logged : abortedAt;
    }

    /** Returns the time by which searches order the transaction. */
    long bornAt() {
        if (inherited == null) {
            return ListedTransaction.bornAt(role.origin().createdAt(), decidedAt());
        }
        Transaction view = toView();
        return ListedTransaction.bornAt(view.createdAt(), view.decidedAt());
    }

    Transaction toView() {
        Transaction view = Transaction.of(role, description, deliveryStatuses, decidedAt(), completedAt, resolutions);
        TransactionNote earlier = inherited;
        return earlier == null ? view : earlier.addTo(view);
    }

    /** Takes over the details that an earlier leader has stored. */
    void inherit(TransactionNote earlier) {
        inherited = earlier;
        resolutions = earlier.resolutions();
        stuck = true;
    }

    /** Returns the note as it will be once the records in flight are applied, or null. */
    NoteRows.@Nullable Stored note() {
        return note;
    }

    void setNote(NoteRows.@Nullable Stored next) {
        note = next;
    }

    boolean isStuck() {
        return stuck;
    }

    void markStuck() {
        stuck = true;
    }

    List<Transaction.Resolution> resolutions() {
        return resolutions;
    }

    /** Records an operator's resolution in place of any earlier one of the same branch. */
    void addResolution(Transaction.Resolution resolution) {
        resolutions = Stream.concat(
                        resolutions.stream().filter(each -> !each.participant().equals(resolution.participant())),
                        Stream.of(resolution))
                .toList();
    }

    /** Returns the events that this leader has recorded for the transaction. */
    CompactTimeline timeline() {
        return timeline;
    }

    /** Publishes the events that have not been published yet, if there are subscribers. */
    void publishEvents(LiveEvents live) {
        if (live.isHeard()) {
            List<Timeline.Event> events = timeline.readNew();
            if (!events.isEmpty()) {
                live.add(toView(), events);
            }
        }
    }

    /** Records the time at which nothing was left to send. Only the first call has an effect. */
    void markCompleted(long at) {
        if (completedAt == 0) {
            completedAt = at;
        }
    }

    Transaction.DeliveryStatus deliveryStatus(String branch) {
        return deliveryStatuses.getOrDefault(branch, Transaction.DeliveryStatus.NONE);
    }

    private void setDeliveryStatus(String branch, int attempts, @Nullable String error, boolean rolledBack) {
        Map<String, Transaction.DeliveryStatus> next = new HashMap<>(deliveryStatuses);
        next.put(branch, new Transaction.DeliveryStatus(attempts, error, rolledBack));
        deliveryStatuses = next;
    }

    /** Counts a delivery attempt to a branch. A null error leaves the branch's last error unchanged. */
    void recordAttempt(String branch, @Nullable String error) {
        Transaction.DeliveryStatus last = deliveryStatus(branch);
        setDeliveryStatus(branch, last.attempts() + 1, error == null ? last.lastError() : error, last.rolledBack());
    }

    /** Sets a branch's last error without counting an attempt. Returns true if the error has changed. */
    boolean setLastError(String branch, String error) {
        Transaction.DeliveryStatus last = deliveryStatus(branch);
        setDeliveryStatus(branch, last.attempts(), error, last.rolledBack());
        return !error.equals(last.lastError());
    }

    /** Records a rollback that was confirmed after the transaction had left the table. */
    void markRolledBack(String branch) {
        Transaction.DeliveryStatus last = deliveryStatus(branch);
        setDeliveryStatus(branch, last.attempts(), last.lastError(), true);
    }

    /** Returns the requests that are deferred until the log has applied a record, or until a commit pause ends. */
    List<Request.OfTransaction> deferred() {
        return deferred;
    }

    /** Defers a request, or completes it with {@code OVERLOADED} if too many are deferred already. */
    void defer(Request.OfTransaction request) {
        if (deferred.size() >= MAX_DEFERRED) {
            request.response().complete(LeaderResponse.Plain.OVERLOADED);
        } else {
            deferred.add(request);
        }
    }

    /** Returns the pending response of a begin with an idempotency key whose record is not applied yet, or null. */
    @Nullable
    CompletableFuture<LeaderResponse> beginResponse() {
        return beginResponse;
    }

    /** Sets or clears the pending begin response. While it is set, the transaction is hidden from readers. */
    void setBeginResponse(@Nullable CompletableFuture<LeaderResponse> response) {
        beginResponse = response;
    }

    /** Completes the deferred requests and the pending begin response with {@code LEADER_CHANGED}. */
    void abandon() {
        deferred.forEach(request -> request.response().complete(LeaderResponse.Plain.LEADER_CHANGED));
        CompletableFuture<LeaderResponse> pendingBegin = beginResponse;
        if (pendingBegin != null) {
            pendingBegin.complete(LeaderResponse.Plain.LEADER_CHANGED);
        }
    }

    /** Starts timing a new phase and returns the duration of the previous one in nanoseconds. */
    long restartPhaseTimer(long nanos) {
        long length = nanos - phaseSince;
        phaseSince = nanos;
        return length;
    }

    /** Starts timing the commit. An adopted transaction is timed from the creation of its entry instead. */
    void startCommitTimer(long nanos) {
        commitSince = nanos;
    }

    /** Records that a pause holds the commit request. That time must not count against the next pause (C8). */
    void markHeld(long nanos) {
        heldSince = OptionalLong.of(heldSince.orElse(nanos));
    }

    /** Returns since when the initiator has been waiting for the commit. */
    long requestedAt() {
        return heldSince.orElse(commitSince);
    }

    /** Returns the time of the transaction's timer, or 0 if it has none. */
    long timerAt() {
        return timerAt;
    }

    void setTimerAt(long at) {
        timerAt = at;
    }

    long commitSince() {
        return commitSince;
    }

    /** Returns the start of the current phase, in nanoseconds of the leader's clock. */
    long phaseSince() {
        return phaseSince;
    }
}
