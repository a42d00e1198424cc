package io.assent.coordinator.delivery;

import io.assent.coordinator.leader.Backoff;
import io.assent.coordinator.leader.Delivery.Listener;
import io.assent.coordinator.leader.Delivery.Outbound;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The message queue of one {@link EndpointQueue}, holding only the latest message for each branch.
 *
 * <p>A message is <em>ready</em> (waiting to be sent, in FIFO order), <em>delayed</em> (backing off after it was
 * delivered but received no reply) or in flight.
 *
 * <p>Not thread-safe. Guarded by the lock of its endpoint queue.
 */
@SuppressWarnings("ReferenceEquality")
final class Backlog {

    private final int capacity;
    private final long abortLifetime;
    private final Backoff resendBackoff;
    private final Map<BranchKey, PendingMessage> latestByBranch = new HashMap<>();
    private final LinkedHashSet<PendingMessage> ready = new LinkedHashSet<>();
    private final TreeSet<PendingMessage> delayed = new TreeSet<>(
            Comparator.comparingLong((PendingMessage p) -> p.resendAt).thenComparingLong(p -> p.sequence));
    private int prepareCount;
    private long nextSequence;

    /** Identifies a branch. A newer message replaces one with the same key, and replies are matched by it. */
    record BranchKey(TransactionId transaction, String branch) {}

    /** A queued message and its delivery state. */
    static final class PendingMessage {
        private final Outbound outbound;
        private final Listener listener;
        private final long sequence;
        private final long offeredAt;
        private final int length;
        private int attempts;
        private boolean withdrawn;
        private int missedReplies;
        private long resendAt;

        PendingMessage(Outbound outbound, Listener listener, long sequence, long now) {
            this.outbound = outbound;
            this.listener = listener;
            this.sequence = sequence;
            offeredAt = now;
            length = BatchCodec.lengthOf(outbound.message());
        }

        Message message() {
            return outbound.message();
        }

        Outbound outbound() {
            return outbound;
        }

        /** Returns an upper bound for the size of the message in a request, in bytes. */
        int length() {
            return length;
        }

        Listener listener() {
            return listener;
        }

        BranchKey branch() {
            return new BranchKey(message().transaction(), message().branch());
        }

        /** Returns whether the listener has withdrawn this message and must not be notified about it. */
        boolean isWithdrawn() {
            return withdrawn;
        }

        /** Returns the number of send attempts. */
        int attempts() {
            return attempts;
        }

        /** Returns how often this message was delivered without receiving a reply. */
        int missedReplies() {
            return missedReplies;
        }

        /** Returns the URL to use when the endpoint refuses connections, or {@code null} if this message has none. */
        @Nullable
        String fallback() {
            return switch (message()) {
                case Message.Commit m -> outbound.to().fallbackEndpoint();
                case Message.Abort m -> outbound.to().fallbackEndpoint();
                case Message.Inquire m -> outbound.to().fallbackEndpoint();
                case Message.PreCommit m -> outbound.to().fallbackEndpoint();
                case Message.Prepare m -> null;
                case Message.CommitOnePhase m -> null;
            };
        }
    }

    Backlog(DeliveryProperties settings) {
        capacity = settings.laneCapacity();
        abortLifetime = settings.abortLifetime().toMillis();
        resendBackoff = new Backoff(settings.resendDelay(), settings.resendMaxDelay());
    }

    /** Returns the number of ready and delayed messages. */
    int queuedCount() {
        return ready.size() + delayed.size();
    }

    boolean isHalfEmpty() {
        return queuedCount() <= capacity / 2;
    }

    /** Returns whether there are no messages, including messages in flight. */
    boolean isEmpty() {
        return latestByBranch.isEmpty();
    }

    boolean hasReady() {
        return !ready.isEmpty();
    }

    /** Returns the ready messages, oldest first. */
    Iterable<PendingMessage> ready() {
        return ready;
    }

    /** Returns whether a ready or delayed message is a PREPARE. */
    boolean hasPrepare() {
        return prepareCount > 0;
    }

    /** Returns whether all messages are ABORTs, which participants can do without. */
    boolean hasOnlyAborts() {
        return latestByBranch.values().stream().allMatch(pending -> pending.message() instanceof Message.Abort);
    }

    /** Returns the time at which the next delayed message becomes ready, or {@code null} if none is delayed. */
    @Nullable
    Long nextResendAt() {
        return delayed.isEmpty() ? null : delayed.first().resendAt;
    }

    /**
     * Adds a message, replacing any older message for its branch. Offering the same message again has no effect.
     *
     * @return {@code false} if the backlog is full
     */
    boolean offer(Outbound outbound, Listener listener, long now) {
        Message message = outbound.message();
        BranchKey branch = new BranchKey(message.transaction(), message.branch());
        PendingMessage existing = latestByBranch.get(branch);
        boolean same = existing != null && existing.listener == listener && existing.outbound.equals(outbound);
        if (same) {
            return true;
        }
        boolean replaced = existing != null && dequeue(existing);
        if (!replaced && queuedCount() >= capacity) {
            return false;
        }
        PendingMessage pending = new PendingMessage(outbound, listener, nextSequence++, now);
        latestByBranch.put(branch, pending);
        enqueue(pending);
        return true;
    }

    /** Moves delayed messages whose backoff has elapsed to the ready queue. */
    void promoteDue(long now) {
        while (!delayed.isEmpty() && delayed.first().resendAt <= now) {
            ready.add(delayed.pollFirst());
        }
    }

    /**
     * Removes ready messages for one request, oldest first. Obsolete messages are dropped along the way: a PREPARE past
     * its deadline, and an ABORT that has been attempted and has outlived its lifetime.
     *
     * @param count the maximum number of messages
     * @param size the maximum size in bytes, which the first message may exceed
     * @param filter selects the messages to take
     */
    List<PendingMessage> take(int count, long size, Predicate<PendingMessage> filter, long now) {
        List<PendingMessage> batch = new ArrayList<>();
        long length = 0;
        Iterator<PendingMessage> oldest = ready.iterator();
        while (oldest.hasNext() && batch.size() < count) {
            PendingMessage pending = oldest.next();
            boolean obsolete = isObsolete(pending, now);
            if (!obsolete && !filter.test(pending)) {
                continue;
            }
            if (!obsolete && !batch.isEmpty() && length + pending.length > size) {
                break;
            }
            oldest.remove();
            countPrepare(pending, -1);
            if (obsolete) {
                latestByBranch.remove(pending.branch());
            } else {
                pending.attempts++;
                length += pending.length;
                batch.add(pending);
            }
        }
        return batch;
    }

    private boolean isObsolete(PendingMessage pending, long now) {
        return switch (pending.message()) {
            case Message.Prepare prepare -> now >= prepare.deadline();
            case Message.Abort abort -> pending.attempts > 0 && now - pending.offeredAt >= abortLifetime;
            case Message.PreCommit m -> false;
            case Message.Commit m -> false;
            case Message.CommitOnePhase m -> false;
            case Message.Inquire m -> false;
        };
    }

    /** Removes an in-flight message that has received its reply. */
    void markReplied(PendingMessage pending) {
        latestByBranch.remove(pending.branch(), pending);
    }

    /**
     * Schedules a resend, with exponential backoff, of an in-flight message that was delivered but received no reply.
     */
    void scheduleResend(PendingMessage pending, long now) {
        pending.missedReplies++;
        if (isLatest(pending)) {
            pending.resendAt = now + resendBackoff.delayMillis(pending.missedReplies);
            delayed.add(pending);
            countPrepare(pending, 1);
        }
    }

    /** Returns an in-flight message whose request failed to the end of the ready queue. */
    void requeue(PendingMessage pending) {
        if (isLatest(pending)) {
            enqueue(pending);
        }
    }

    private boolean isLatest(PendingMessage pending) {
        return latestByBranch.get(pending.branch()) == pending;
    }

    /** Removes all messages of the given listener. */
    void withdraw(Listener listener) {
        latestByBranch.values().removeIf(pending -> {
            boolean owned = pending.listener == listener;
            if (owned) {
                pending.withdrawn = true;
                dequeue(pending);
            }
            return owned;
        });
    }

    /** Removes the listener's message for one branch. If it is in flight, it is not retried. */
    void withdraw(BranchKey branch, Listener listener) {
        PendingMessage pending = latestByBranch.get(branch);
        if (pending != null && pending.listener == listener) {
            latestByBranch.remove(branch);
            dequeue(pending);
        }
    }

    /** Marks an in-flight message as withdrawn if it belongs to the listener, even if a newer one has replaced it. */
    static void withdraw(PendingMessage pending, Listener listener) {
        pending.withdrawn |= pending.listener == listener;
    }

    private void enqueue(PendingMessage pending) {
        ready.add(pending);
        countPrepare(pending, 1);
    }

    private boolean dequeue(PendingMessage pending) {
        boolean removed = ready.remove(pending) || delayed.remove(pending);
        if (removed) {
            countPrepare(pending, -1);
        }
        return removed;
    }

    private void countPrepare(PendingMessage pending, int change) {
        if (pending.message() instanceof Message.Prepare) {
            prepareCount += change;
        }
    }
}
