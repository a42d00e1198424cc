package io.assent.coordinator.delivery;

import io.assent.coordinator.leader.Delivery.Listener;
import io.assent.coordinator.leader.Delivery.Outbound;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import io.github.resilience4j.core.IntervalFunction;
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
 * The message queue of one {@link Lane}, holding only the latest message for each branch.
 *
 * <p>A message is <em>ready</em> (waiting to be sent, in FIFO order), <em>resting</em> (backing off after it was
 * delivered but not answered) or in flight.
 *
 * <p>Not thread-safe. Guarded by the lock of its lane.
 */
final class Backlog {

    /** The backoff step by which every delay has reached its maximum. */
    private static final int LAST_STEP = 64;

    private final int capacity;
    private final long abortLifetime;
    private final IntervalFunction rests;
    private final Map<BranchKey, Pending> newest = new HashMap<>();
    private final LinkedHashSet<Pending> ready = new LinkedHashSet<>();
    private final TreeSet<Pending> resting =
            new TreeSet<>(Comparator.comparingLong((Pending p) -> p.restsUntil).thenComparing(p -> p.number));
    private int prepares;
    private long taken;

    /** Identifies a branch. A newer message replaces one with the same key, and replies are matched by it. */
    record BranchKey(TransactionId transaction, String branch) {}

    /** A queued message and its delivery state. */
    static final class Pending {
        private final Outbound outbound;
        private final Listener listener;
        private final long number;
        private final long offeredAt;
        private final int length;
        private int tries;
        private boolean withdrawn;
        private int unanswered;
        private long restsUntil;

        Pending(Outbound outbound, Listener listener, long number, long now) {
            this.outbound = outbound;
            this.listener = listener;
            this.number = number;
            offeredAt = now;
            length = BatchCodec.lengthOf(outbound.message());
        }

        Message message() {
            return outbound.message();
        }

        Outbound outbound() {
            return outbound;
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
        int tries() {
            return tries;
        }

        /** Returns how often this message was delivered without being answered. */
        int unanswered() {
            return unanswered;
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
        rests = IntervalFunction.ofExponentialBackoff(settings.resendDelay(), 2, settings.resendMaxDelay());
    }

    /** Returns the number of ready and resting messages. */
    int waiting() {
        return ready.size() + resting.size();
    }

    boolean isHalfEmpty() {
        return waiting() <= capacity / 2;
    }

    /** Returns whether there are no messages, including messages in flight. */
    boolean isEmpty() {
        return newest.isEmpty();
    }

    boolean isReady() {
        return !ready.isEmpty();
    }

    /** Returns the ready messages, oldest first. */
    Iterable<Pending> ready() {
        return ready;
    }

    /** Returns whether a ready or resting message is a PREPARE. */
    boolean hasPrepare() {
        return prepares > 0;
    }

    /** Returns whether all messages are ABORTs, which participants can do without. */
    boolean hasOnlyAborts() {
        return newest.values().stream().allMatch(pending -> pending.message() instanceof Message.Abort);
    }

    /** Returns the time at which the next resting message becomes ready, or {@code null} if none is resting. */
    @Nullable
    Long nextAwakening() {
        return resting.isEmpty() ? null : resting.first().restsUntil;
    }

    /**
     * Adds a message, replacing any older message for its branch. Offering the same message again has no effect.
     *
     * @return {@code false} if the backlog is full
     */
    boolean offer(Outbound outbound, Listener listener, long now) {
        Message message = outbound.message();
        BranchKey branch = new BranchKey(message.transaction(), message.branch());
        Pending known = newest.get(branch);
        boolean same = known != null && known.listener == listener && known.outbound.equals(outbound);
        if (same) {
            return true;
        }
        boolean takesItsPlace = known != null && stopWaiting(known);
        if (!takesItsPlace && waiting() >= capacity) {
            return false;
        }
        Pending pending = new Pending(outbound, listener, taken++, now);
        newest.put(branch, pending);
        enqueue(pending);
        return true;
    }

    /** Moves resting messages whose backoff has elapsed to the ready queue. */
    void awaken(long now) {
        while (!resting.isEmpty() && resting.first().restsUntil <= now) {
            ready.add(resting.pollFirst());
        }
    }

    /**
     * Removes ready messages for one request, oldest first. Obsolete messages are dropped along the way: a PREPARE past
     * its deadline, and an ABORT that has been attempted and has outlived its lifetime.
     *
     * @param count the maximum number of messages
     * @param size the maximum size in bytes, which the first message may exceed
     * @param wanted selects the messages to take
     */
    List<Pending> take(int count, long size, Predicate<Pending> wanted, long now) {
        List<Pending> load = new ArrayList<>();
        long length = 0;
        Iterator<Pending> oldest = ready.iterator();
        while (oldest.hasNext() && load.size() < count) {
            Pending pending = oldest.next();
            boolean pointless = isPointless(pending, now);
            if (!pointless && !wanted.test(pending)) {
                continue;
            }
            if (!pointless && !load.isEmpty() && length + pending.length > size) {
                break;
            }
            oldest.remove();
            countPrepare(pending, -1);
            if (pointless) {
                newest.remove(pending.branch());
            } else {
                pending.tries++;
                length += pending.length;
                load.add(pending);
            }
        }
        return load;
    }

    private boolean isPointless(Pending pending, long now) {
        return switch (pending.message()) {
            case Message.Prepare prepare -> now >= prepare.deadline();
            case Message.Abort abort -> pending.tries > 0 && now - pending.offeredAt >= abortLifetime;
            case Message.PreCommit m -> false;
            case Message.Commit m -> false;
            case Message.CommitOnePhase m -> false;
            case Message.Inquire m -> false;
        };
    }

    /** Removes an in-flight message that has been answered. */
    void answered(Pending pending) {
        newest.remove(pending.branch(), pending);
    }

    /** Schedules a resend, with exponential backoff, of an in-flight message that was delivered but not answered. */
    void unanswered(Pending pending, long now) {
        pending.unanswered++;
        if (isNewest(pending)) {
            pending.restsUntil = now + rests.apply(Math.min(pending.unanswered, LAST_STEP));
            resting.add(pending);
            countPrepare(pending, 1);
        }
    }

    /** Returns an in-flight message whose request failed to the end of the ready queue. */
    void undelivered(Pending pending) {
        if (isNewest(pending)) {
            enqueue(pending);
        }
    }

    private boolean isNewest(Pending pending) {
        return newest.get(pending.branch()) == pending;
    }

    /** Removes all messages of the given listener. */
    void withdraw(Listener listener) {
        newest.values().removeIf(pending -> {
            boolean its = pending.listener == listener;
            if (its) {
                pending.withdrawn = true;
                stopWaiting(pending);
            }
            return its;
        });
    }

    /** Removes the listener's message for one branch. If it is in flight, it is not retried. */
    void withdraw(BranchKey branch, Listener listener) {
        Pending pending = newest.get(branch);
        if (pending != null && pending.listener == listener) {
            newest.remove(branch);
            stopWaiting(pending);
        }
    }

    /** Marks an in-flight message as withdrawn if it belongs to the listener, even if a newer one has replaced it. */
    static void withdraw(Pending pending, Listener listener) {
        pending.withdrawn |= pending.listener == listener;
    }

    private void enqueue(Pending pending) {
        ready.add(pending);
        countPrepare(pending, 1);
    }

    private boolean stopWaiting(Pending pending) {
        boolean waited = ready.remove(pending) || resting.remove(pending);
        if (waited) {
            countPrepare(pending, -1);
        }
        return waited;
    }

    private void countPrepare(Pending pending, int change) {
        if (pending.message() instanceof Message.Prepare) {
            prepares += change;
        }
    }
}
