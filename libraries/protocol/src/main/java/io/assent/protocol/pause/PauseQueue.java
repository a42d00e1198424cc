package io.assent.protocol.pause;

import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.LeaderTable;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.OpenTransaction;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commit pauses of one leader in one term, one at a time and in the order of their requests.
 *
 * <p>A pause <i>begins</i> when the leader starts to hold commit requests, is <i>confirmed</i> when the earlier commits
 * have finished, and <i>ends</i> at its reader's request or at its limit. The leader calls {@link #holds} for each
 * request, and {@link #advance} after its transactions have progressed. Times are in milliseconds. They only refuse or
 * end a pause, so a wrong clock cannot make a read inconsistent.
 *
 * <p>This class is not thread-safe.
 */
public final class PauseQueue {

    /** The maximum number of readers that wait for their turn. */
    public static final int MAX_WAITING = 64;

    /** The age from which a commit's members are asked for their state (C9). Most are acknowledged much sooner. */
    private static final long INQUIRY_AGE = 250;

    /** The interval at which a pause that is not confirmed looks for such commits. */
    private static final long INQUIRY_INTERVAL = 50;

    private final LeaderTable table;
    private final Host host;
    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private @Nullable Pause current;
    private long restsUntil = Long.MIN_VALUE;
    private long nextInquiryAt = Long.MIN_VALUE;

    /** The leader's state, and the effects that a pause has on it. */
    public interface Host {

        /** Returns the applied state of the leader's replica. */
        GroupState state();

        /** Returns the role of a transaction in the leader's table, or null if it is not there. */
        @Nullable
        CoordinatorRole role(TransactionId id);

        /** Streams a limited number of the transactions that have left the table. */
        Stream<CoordinatorRole> recent();

        /** Returns the time since a transaction in the table was requested to commit or was adopted. */
        long millisInCommit(TransactionId id);

        /** Returns the members of a transaction in the table that have reported the state COMMITTED (C9). */
        Set<String> proven(TransactionId id);

        /**
         * Asks members of committing transactions for their state, as far as the limits of C9 allow.
         *
         * @return whether a reply can be expected soon
         */
        boolean inquire(Map<TransactionId, List<Member>> members);

        /** Adds a transaction that an earlier leader has left in the log to the table. */
        void adopt(OpenTransaction open);

        /** Applies the held requests, because a pause has ended after the given time. */
        void resume(Ending ending, long millis);
    }

    /** The way in which a pause has ended. */
    public enum Ending {
        /** Its reader has ended it after the confirmation. */
        ENDED,
        /** Its limit or the leader's term has ended it after the confirmation. */
        EXPIRED,
        /** It was never confirmed. */
        REFUSED
    }

    /**
     * A reader's request.
     *
     * @param key the number with which the reader ends the pause
     * @param ticket a random number that distinguishes this pause from others with the same key
     * @param limit the longest time for which commits are held
     * @param maxWait the longest time for which the request waits for its turn
     * @param timeLeft the time after which the pause ends even if it has had to wait, so that groups resume together
     * @param response receives null as the confirmation, or else the refusal; called exactly once
     */
    public record Request(
            long key,
            long ticket,
            PauseScope scope,
            long limit,
            long maxWait,
            long timeLeft,
            Consumer<@Nullable PauseRefusal> response) {}

    /** The wait of a reader that has had its turn, for inquiries about the old commit that would refuse it. */
    private record Inquiring(long until, PauseRefusal refusal) {}

    /** A reader in the queue. Only the first can be inquiring. */
    private record Waiting(
            Request request, long since, @Nullable Inquiring inquiring) {

        long until() {
            return since + Math.min(request.maxWait(), request.timeLeft());
        }
    }

    private static final class Pause {

        final Request request;
        final PauseScope scope;
        final List<String> unknown;
        final long beganAt;
        final long endsAt;
        /** The earlier commits that have not been seen to finish. Later single-member commits are not added. */
        final Deque<TransactionId> awaited;

        boolean confirmed;

        Pause(Waiting reader, PauseScope scope, List<String> unknown, long beganAt, List<TransactionId> awaited) {
            this.request = reader.request();
            this.scope = scope;
            this.unknown = unknown;
            this.beganAt = beganAt;
            this.endsAt = Math.min(beganAt + request.limit(), reader.since() + request.timeLeft());
            this.awaited = new ArrayDeque<>(awaited);
        }
    }

    /** Creates the queue of a leader that has applied all entries of earlier terms. */
    public PauseQueue(LeaderTable table, Host host) {
        this.table = table;
        this.host = host;
    }

    /** Queues a request, which a later call of {@link #advance} begins or refuses. */
    public void add(Request request, long now) {
        if (waiting.size() >= MAX_WAITING) {
            request.response().accept(PauseRefusal.Plain.NO_TURN);
        } else {
            waiting.add(new Waiting(request, now, null));
        }
    }

    /** Returns whether the leader must hold the request that would take a transaction to the next state (C1). */
    public boolean holds(CoordinatorRole before, CoordinatorRole next) {
        return current != null && current.scope.holds(before, next);
    }

    /** Returns the time until the current pause ends by itself, or 0 if there is none. */
    public long timeLeft(long now) {
        return current == null ? 0 : Math.max(0, current.endsAt - now);
    }

    /** Returns whether a pause is waiting for earlier commits, whose messages should then not be delayed (C2). */
    public boolean isDraining() {
        return current != null && !current.confirmed;
    }

    /** Returns whether a reader is waiting for the floor, which the leader should then advance without delay (C3). */
    public boolean awaitsFloor() {
        return !waiting.isEmpty() && !isSettled();
    }

    /** Until the floor has passed an earlier term, its leader can commit through the acceptors, even if it is deposed. */
    private boolean isSettled() {
        GroupState state = host.state();
        return state.acceptors().above(state.floor()).keySet().stream().allMatch(term -> term >= table.term());
    }

    /**
     * Ends, begins, confirms and refuses pauses as far as they are due.
     *
     * @return the time at which this method must be called again, unless an event occurs earlier
     */
    public long advance(long now) {
        if (current != null && now >= current.endsAt) {
            if (!current.confirmed) {
                current.request
                        .response()
                        .accept(unfinished(current.awaited.getFirst(), current.scope, current.unknown));
            }
            finish(current, Ending.EXPIRED, now);
        }
        while (current == null && !waiting.isEmpty() && now >= restsUntil && isSettled()) {
            begin(waiting.remove(), now);
        }
        if (current != null) {
            checkConfirmation(current, now);
        }
        long next = current == null ? Long.MAX_VALUE : current.endsAt;
        if (isDraining()) {
            next = Math.min(next, nextInquiryAt);
        }
        return waiting.isEmpty() ? next : Math.min(next, refuseOverdue(now));
    }

    /** Must follow the check of the floor, because LEARNED can add a transaction to the log until SETTLED (C3). */
    private void begin(Waiting reader, long now) {
        Request request = reader.request();
        for (OpenTransaction found : host.state().open()) {
            OpenTransaction open =
                    table.contains(found.id()) ? null : host.state().open(found.id());
            if (open != null
                    && open.id().birthTerm() < table.term()
                    && (!open.isTerminal() || !open.unacknowledgedMembers().isEmpty())) {
                host.adopt(open);
            }
        }
        List<String> unknown = request.scope().absentFrom(Stream.concat(roles(), host.recent()));
        PauseScope scope = unknown.isEmpty() ? request.scope() : PauseScope.ALL;
        List<TransactionId> awaited = roles().filter(role -> scope.awaits(role, host.proven(role.id())))
                .map(CoordinatorRole::id)
                .sorted()
                .toList();
        Optional<TransactionId> overdue = awaited.stream()
                .filter(id -> host.millisInCommit(id) > request.limit())
                .findFirst();
        if (overdue.isEmpty()) {
            current = new Pause(reader, scope, unknown, now, awaited);
            return;
        }
        PauseRefusal refusal = unfinished(overdue.get(), scope, unknown);
        Inquiring earlier = reader.inquiring();
        long until = earlier == null ? now + request.limit() : earlier.until();
        if (now < until && inquire(awaited, scope, Math.min(INQUIRY_AGE, request.limit()))) {
            // This group holds nothing meanwhile, and a service that is down or hangs ends the wait (C8).
            waiting.addFirst(new Waiting(request, reader.since(), new Inquiring(until, refusal)));
            restsUntil = now + INQUIRY_INTERVAL;
        } else {
            request.response().accept(refusal);
        }
    }

    /** Asks the awaited members of the commits that have reached this age (C9). Returns whether a reply is due. */
    private boolean inquire(Collection<TransactionId> awaited, PauseScope scope, long age) {
        Map<TransactionId, List<Member>> members = new LinkedHashMap<>();
        for (TransactionId id : awaited) {
            CoordinatorRole role = host.role(id);
            if (role != null && role.phase() == Phase.COMMITTING && host.millisInCommit(id) >= age) {
                members.put(id, scope.unfinishedMembers(role, host.proven(id)));
            }
        }
        return host.inquire(members);
    }

    private PauseRefusal unfinished(TransactionId id, PauseScope scope, List<String> unknown) {
        CoordinatorRole role = host.role(id);
        List<Member> members = role == null ? List.of() : scope.unfinishedMembers(role, host.proven(id));
        return new PauseRefusal.Unfinished(
                id, members.stream().map(Member::participant).toList(), host.millisInCommit(id), unknown);
    }

    private Stream<CoordinatorRole> roles() {
        return table.ids().stream().map(host::role).filter(Objects::nonNull);
    }

    private void checkConfirmation(Pause pause, long now) {
        while (!pause.awaited.isEmpty()) {
            CoordinatorRole role = host.role(pause.awaited.getFirst());
            if (role != null && pause.scope.awaits(role, host.proven(role.id()))) {
                if (now >= nextInquiryAt) {
                    nextInquiryAt = now + INQUIRY_INTERVAL;
                    boolean _ = inquire(pause.awaited, pause.scope, INQUIRY_AGE);
                }
                return;
            }
            pause.awaited.removeFirst();
        }
        if (!pause.confirmed) {
            pause.confirmed = true;
            pause.request.response().accept(null);
        }
    }

    /** Refuses the readers whose wait time has passed, and returns the next time at which a wait can end. */
    private long refuseOverdue(long now) {
        long next = current == null && restsUntil > now ? restsUntil : Long.MAX_VALUE;
        for (Iterator<Waiting> readers = waiting.iterator(); readers.hasNext(); ) {
            Waiting reader = readers.next();
            if (now >= reader.until()) {
                readers.remove();
                reader.request().response().accept(refusalOfOverdue(reader));
            } else {
                next = Math.min(next, reader.until());
            }
        }
        return next;
    }

    private PauseRefusal refusalOfOverdue(Waiting reader) {
        Inquiring inquiring = reader.inquiring();
        if (inquiring != null) {
            return inquiring.refusal();
        }
        return isSettled() ? PauseRefusal.Plain.NO_TURN : PauseRefusal.Plain.UNSETTLED;
    }

    /**
     * Ends a reader's pause. The leader may report the ticket only after it has applied an entry of its term that it
     * submitted after this call, because another leader may have been committing meanwhile (C5).
     *
     * @return the ticket, or empty if no confirmed pause with this key stands
     */
    public OptionalLong end(long key, long now) {
        Pause pause = current;
        if (pause == null || !pause.confirmed || pause.request.key() != key) {
            return OptionalLong.empty();
        }
        finish(pause, Ending.ENDED, now);
        return OptionalLong.of(pause.request.ticket());
    }

    /** Ends the pause and refuses all readers, because the leader is giving up its term (C4). */
    public void stepDown(long now) {
        if (current != null) {
            if (!current.confirmed) {
                current.request.response().accept(PauseRefusal.Plain.STEPPING_DOWN);
            }
            finish(current, Ending.EXPIRED, now);
        }
        while (!waiting.isEmpty()) {
            waiting.remove().request().response().accept(PauseRefusal.Plain.STEPPING_DOWN);
        }
    }

    /** Lets commits flow for at least as long as the pause has lasted (C7). */
    private void finish(Pause pause, Ending ending, long now) {
        current = null;
        restsUntil = now + (now - pause.beganAt);
        host.resume(pause.confirmed ? ending : Ending.REFUSED, now - pause.beganAt);
    }
}
