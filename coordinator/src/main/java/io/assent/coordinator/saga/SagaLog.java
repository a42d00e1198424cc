package io.assent.coordinator.saga;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaChange;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaId;
import io.assent.protocol.saga.SagaRows;
import io.assent.protocol.saga.SagaTransition;
import io.assent.protocol.state.LogRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Changes the sagas of one group during one term. Each method blocks until its result is safe to report, and throws
 * {@link NotLeaderException} once the term has ended. Thread-safe.
 *
 * <p>A saga has one record in flight at a time, so every change is computed from applied state.
 */
final class SagaLog {

    /** How often a thread that waits for the log checks that its term still lasts. */
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final Group group;
    private final long term;
    private final long incarnation;
    private final SteadyClock clock;
    private final long retentionOffset;
    private final LongConsumer onDeadline;
    private final BiConsumer<@Nullable Saga, Saga> onChanged;
    private final Map<SagaId, Turn> turns = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /** The lock of one saga, which exists while a thread holds or awaits it. */
    private record Turn(ReentrantLock lock, int users) {}

    /**
     * Creates the log.
     *
     * @param onDeadline receives the next deadline of each change that may have been applied; must not block
     * @param onChanged receives the previous and the applied state of each change, in order; must not block
     */
    SagaLog(
            Group group,
            long term,
            SteadyClock clock,
            LongConsumer onDeadline,
            BiConsumer<@Nullable Saga, Saga> onChanged) {
        this.group = group;
        this.term = term;
        this.incarnation = Objects.requireNonNull(group.state().founded()).incarnation();
        this.clock = clock;
        this.retentionOffset = new SagaRows(group.state().rows()).retentionTime() - clock.millis();
        this.onDeadline = onDeadline;
        this.onChanged = onChanged;
    }

    long incarnation() {
        return incarnation;
    }

    /** Returns the applied rows. Without {@link #confirm}, they may be outdated. */
    SagaRows rows() {
        return new SagaRows(group.state().rows());
    }

    /** Returns whether this node still leads the group in this term, as far as it knows. */
    boolean isCurrent() {
        Log.Leadership leadership = group.leadership();
        return !closed && leadership.ready() && leadership.term() == term;
    }

    /** Returns whether a change of the saga is in progress. Its listener may not have been called yet. */
    boolean isChanging(SagaId id) {
        return turns.containsKey(id);
    }

    void close() {
        closed = true;
    }

    /** Confirms that no other leader had changed a saga when this method was called. */
    void confirm() {
        await(group.barrier());
    }

    void create(Saga saga) {
        takeTurn(saga.id());
        try {
            write(null, saga, SagaRows.change(null, saga));
        } finally {
            endTurn(saga.id());
        }
    }

    /**
     * Applies an event to a saga. An empty or unchanged result must be {@linkplain #confirm confirmed} before it is
     * reported.
     *
     * @param event returns the event for the current state, or empty to treat the saga as unknown
     */
    Optional<SagaChange> update(SagaId id, Function<Saga, Optional<? extends SagaEvent>> event) {
        takeTurn(id);
        try {
            return Optional.ofNullable(rows().find(id))
                    .flatMap(saga -> event.apply(saga).map(known -> apply(saga, known)));
        } finally {
            endTurn(id);
        }
    }

    private SagaChange apply(Saga saga, SagaEvent event) {
        SagaChange change = SagaTransition.on(saga, event, incarnation, clock.millis());
        if (change.isChanged()) {
            write(saga, change.after(), SagaRows.change(saga, change.after(), retentionTime()));
        }
        return change;
    }

    /** Returns the time of the {@linkplain SagaRows#retentionTime retention clock}. */
    long retentionTime() {
        return retentionOffset + clock.millis();
    }

    /** Logs the time of the retention clock for the next leader, if it has advanced by the given interval. */
    void persistRetentionTime(long intervalMillis) {
        long stored = rows().retentionTime();
        long current = retentionTime();
        if (current - stored > intervalMillis) {
            LogRecord.RowsChanged record = SagaRows.advanceRetentionTime(stored, current);
            awaitEffect(record, group.write(record, term, /* newWork= */ false));
        }
    }

    /**
     * Deletes finished sagas without taking their turns. If an operator's cancellation changes one at that moment, the
     * next leader deletes it.
     */
    void delete(List<SagaRows.Deadline> finished) {
        finished.stream()
                .flatMap(entry ->
                        Optional.ofNullable(rows().find(entry.id()))
                                .map(saga -> SagaRows.expire(saga, entry.at()))
                                .stream())
                .map(record -> group.write(record, term, /* newWork= */ false))
                .toList()
                .forEach(this::await);
    }

    private void write(@Nullable Saga before, Saga after, LogRecord.RowsChanged record) {
        try {
            awaitEffect(record, group.write(record, term, /* newWork= */ before == null));
        } finally {
            // The record may have been applied despite a failure, and the timers never scan backwards by themselves.
            onDeadline.accept(after.nextDeadline());
        }
        onChanged.accept(before, after);
    }

    /** Waits until the record has been applied, and checks that it has changed the rows. */
    private void awaitEffect(LogRecord.RowsChanged record, CompletableFuture<LeaderResponse> response) {
        await(response);
        if (!rows().reflects(record)) {
            throw new NotLeaderException();
        }
    }

    /** Waits for as long as the term lasts, because a record that is given up could still apply unnoticed. */
    private void await(CompletableFuture<LeaderResponse> response) {
        while (!response.isDone() && isCurrent()) {
            var _ = LeaderResponse.await(response.copy(), CHECK_INTERVAL);
        }
        switch (response.getNow(LeaderResponse.Plain.LEADER_CHANGED)) {
            case LeaderResponse.Barrier applied when applied.term() == term -> {}
            case LeaderResponse.Shortage shortage ->
                throw overloaded("is short of " + shortage.resource() + ": " + shortage.cause());
            case LeaderResponse.Plain plain
            when plain == LeaderResponse.Plain.OVERLOADED -> throw overloaded("has too many requests");
            default -> throw new NotLeaderException();
        }
    }

    private RejectedRequestException overloaded(String cause) {
        return RejectedRequestException.of(
                ProblemType.OVERLOADED,
                "Group " + group.number() + " " + cause + ". Retry the same request after the Retry-After delay.");
    }

    /** Waits until no other thread is changing the saga. The caller must {@linkplain #endTurn end its turn}. */
    private void takeTurn(SagaId id) {
        Turn turn = Objects.requireNonNull(turns.merge(
                id, new Turn(new ReentrantLock(), 1), (held, own) -> new Turn(held.lock(), held.users() + 1)));
        turn.lock().lock();
    }

    private void endTurn(SagaId id) {
        Objects.requireNonNull(turns.get(id)).lock().unlock();
        turns.computeIfPresent(id, (key, held) -> held.users() == 1 ? null : new Turn(held.lock(), held.users() - 1));
    }
}
