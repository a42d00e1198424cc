package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.message.Message;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Delivers COMMIT to an initiator's own branch in the response that the initiator is waiting for (rule L11). This is
 * called an <i>inline commit</i>.
 *
 * <p>This is only another route for the message, so the protocols do not know about it. The usual request is withheld
 * until the acknowledgement makes it unnecessary, or sent after all if that does not arrive. A new leader knows nothing
 * of this, and sends the request at once.
 *
 * <p>Holds at most one element for each transaction in the table. Confined to the group's event loop.
 */
final class InlineCommits {

    /** An initiator delays an acknowledgement for up to 100 ms. If the response is lost, its locks last this much longer. */
    static final long TIMEOUT_MILLIS = Message.Commit.INLINE_TIMEOUT.toMillis();

    private final Outbox outbox;
    private final Map<TransactionId, Offer> offers = new HashMap<>();

    /** Ordered by the time at which they are due. */
    private final SequencedMap<TransactionId, Withheld> withheld = new LinkedHashMap<>();

    /** The acknowledgements that are missing although the response is complete. Readers wait for them. */
    private final Map<TransactionId, CompletableFuture<@Nullable Void>> delayed = new ConcurrentHashMap<>();

    private record Offer(Group.InlineCommit inline, CompletableFuture<LeaderResponse> response) {}

    /** A COMMIT that a response has announced. */
    private static final class Withheld {
        final Offer offer;
        final TransactionEntry entry;
        final long dueAt;

        /** When the response was completed without the acknowledgement, in nanoseconds of the leader's clock. */
        @Nullable
        Long respondedAt;

        Withheld(Offer offer, TransactionEntry entry, long dueAt) {
            this.offer = offer;
            this.entry = entry;
            this.dueAt = dueAt;
        }

        boolean isFor(String participant) {
            return offer.inline().participant().equals(participant);
        }
    }

    InlineCommits(Outbox outbox) {
        this.outbox = outbox;
    }

    /** Notes an accepted commit request before its step is applied. A repeated one shows that the first has failed. */
    void onRequest(TransactionEntry entry, Request.Commit request) {
        end(request.id());
        Group.InlineCommit inline = request.inline();
        if (inline != null && entry.role().phase() == Phase.ACTIVE) {
            offers.put(request.id(), new Offer(inline, request.response()));
        }
    }

    /** Announces the message in the response if the initiator has offered that, and otherwise queues it for delivery. */
    void send(TransactionEntry entry, Message message, long now) {
        Offer offer = message instanceof Message.Commit ? offers.get(message.transaction()) : null;
        if (offer == null
                || offer.response().isDone()
                || !offer.inline().participant().equals(message.branch())) {
            outbox.add(entry.role(), message);
            return;
        }
        offers.remove(message.transaction());
        withheld.put(message.transaction(), new Withheld(offer, entry, now + TIMEOUT_MILLIS));
        offer.inline().announcement().run();
    }

    /** Completes the response of an initiator that acknowledges later, once only that acknowledgement is missing. */
    void afterStep(TransactionEntry entry, long nanos) {
        CoordinatorRole role = entry.role();
        Withheld commit = withheld.get(role.id());
        if (commit == null) {
            return;
        }
        if (role.progress().acknowledged().stream().anyMatch(commit::isFor)) {
            end(role.id());
        } else if (commit.offer.inline().acknowledgesLater()
                && role.phase() == Phase.COMMITTING
                && role.progress().isLogged()
                && role.pendingMessages().stream().allMatch(message -> commit.isFor(message.branch()))
                && !commit.offer.response().isDone()) {
            commit.respondedAt = nanos;
            delayed.put(role.id(), new CompletableFuture<>());
            commit.offer.response().complete(new LeaderResponse.Shown(entry.toView(), false));
        }
    }

    /** Returns the time at which a phase ends for the metrics, which leave out the deliberate delay of an acknowledgement. */
    long endOfPhase(TransactionId id, long nanos) {
        Withheld commit = withheld.get(id);
        return commit == null || commit.respondedAt == null ? nanos : commit.respondedAt;
    }

    /** Waits until a delayed acknowledgement has arrived or is overdue. Any thread but the event loop may call this. */
    void awaitAcknowledgement(TransactionId id) {
        CompletableFuture<@Nullable Void> arrival = delayed.get(id);
        if (arrival != null) {
            // The timeout covers a leader that has stepped down.
            arrival.completeOnTimeout(null, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                    .join();
        }
    }

    /** Returns the time at which {@link #sendOverdue} must be called next. */
    long nextDueAt() {
        return withheld.isEmpty() ? Long.MAX_VALUE : withheld.firstEntry().getValue().dueAt;
    }

    void sendOverdue(long now) {
        while (nextDueAt() <= now) {
            end(withheld.firstEntry().getKey());
        }
    }

    /** Sends every withheld COMMIT now, because a commit pause is waiting for the acknowledgements (C2). */
    void sendAll() {
        while (!withheld.isEmpty()) {
            end(withheld.firstEntry().getKey());
        }
    }

    /** Returns a transaction to ordinary delivery, and sends its withheld COMMIT if that is still needed. */
    void end(TransactionId id) {
        offers.remove(id);
        Withheld commit = withheld.remove(id);
        if (commit != null) {
            CoordinatorRole role = commit.entry.role();
            role.pendingMessages().stream()
                    .filter(message -> commit.isFor(message.branch()))
                    .forEach(message -> outbox.add(role, message));
            Optional.ofNullable(delayed.remove(id)).ifPresent(arrival -> arrival.complete(null));
        }
    }
}
