package io.assent.coordinator.saga;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.HeapAllowance;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.saga.Callback;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaChange;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaId;
import io.assent.protocol.saga.SagaPhase;
import io.assent.protocol.saga.SagaRows;
import io.assent.protocol.state.RetainedFacts;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leads the sagas of one group for one term. A new leader keeps nothing from its predecessor, and continues from the
 * indexes in the store.
 *
 * <p>Methods run on the caller's thread and block until their result is safe to report. They throw
 * {@link NotLeaderException} if the term ends first. Thread-safe.
 */
public final class SagaLeader {

    private static final Logger LOG = LoggerFactory.getLogger(SagaLeader.class);
    private static final SecureRandom RANDOM = new SecureRandom();

    private final int group;
    private final Context context;
    private final SagaLog log;
    private final CallbackDispatcher dispatcher;
    private final SagaTimers timers;
    private final AtomicBoolean timersRunning = new AtomicBoolean();

    /** The collaborators and settings that all leaders on this node share. */
    record Context(
            SteadyClock clock,
            CallbackClient client,
            SagaCounters counters,
            Executor threads,
            Duration retention,
            Duration stuckAfter,
            HeapAllowance callbackHeap) {}

    SagaLeader(Group group, long term, Context context) {
        this.group = group.number();
        this.context = context;
        log = new SagaLog(group, term, context.clock(), this::onDeadline, this::onChanged);
        dispatcher = new CallbackDispatcher(
                log, context.client(), context.clock(), context.threads(), context.callbackHeap());
        timers = new SagaTimers(log, context.clock(), context.retention(), context.threads());
    }

    public int group() {
        return group;
    }

    /** Returns the current incarnation of the group. */
    public long incarnation() {
        return log.incarnation();
    }

    /** Returns the time in epoch milliseconds. */
    public long now() {
        return context.clock().millis();
    }

    /** Returns the latest time at which a saga that is stuck now can have entered the phase ENDING. */
    public long stuckSince() {
        return now() - context.stuckAfter().toMillis();
    }

    /** Starts a top-level saga. */
    public Saga start(String baseUrl, String name, String key, long timeLimitMillis) {
        long now = now();
        ByteBuffer random = ByteBuffer.allocate(3 * Long.BYTES);
        RANDOM.nextBytes(random.array());
        SagaId id = SagaId.of(group, incarnation(), now, random.getLong());
        String secret = HexFormat.of().formatHex(random.array(), Long.BYTES, random.capacity());
        Saga saga = Saga.start(new Saga.Origin(id, secret, baseUrl, key), name, now, now + timeLimitMillis);
        log.create(saga);
        return saga;
    }

    /**
     * Applies an event to a saga.
     *
     * @param event returns the event for the current state, or empty to treat the saga as unknown
     * @return the change, or empty if the saga is unknown
     */
    public Optional<SagaChange> apply(SagaId id, Function<Saga, Optional<? extends SagaEvent>> event) {
        Optional<SagaChange> change = log.update(id, event);
        if (change.filter(SagaChange::isChanged).isEmpty()) {
            log.confirm();
        }
        return change;
    }

    /** Returns the rows after a read barrier, so that they include every acknowledged change. */
    public SagaRows confirmedRows() {
        log.confirm();
        return log.rows();
    }

    /** Returns the applied rows, which are outdated if this node has been deposed without knowing it. */
    SagaRows rows() {
        return log.rows();
    }

    /** Starts the selected callbacks of a saga without waiting for their delay. */
    public void retryNow(Saga saga, Predicate<Callback> selected) {
        dispatcher.retryNow(saga, selected);
    }

    /** Waits until the callbacks in progress have ended or the given {@link System#nanoTime}, and reads the saga. */
    public Saga awaitCallbacks(Saga saga, long deadlineNanos) {
        dispatcher.awaitRound(saga, deadlineNanos);
        return Objects.requireNonNullElse(log.rows().find(saga.id()), saga);
    }

    /** Returns this leader's unsuccessful attempts of a callback, if it remembers any. */
    public Optional<Retry> retryOf(Saga saga, Callback callback) {
        return Optional.ofNullable(dispatcher.retryOf(new SagaRows.Recipient(saga.id(), callback.participant())))
                .filter(retry -> retry.callback().equals(callback));
    }

    private void onDeadline(long deadline) {
        timers.schedule(deadline);
    }

    private void onChanged(@Nullable Saga before, Saga after) {
        if (before != null) {
            dispatcher.onChanged(before, after);
            if (before.root().isActive()) {
                after.cancelReason().ifPresent(context.counters()::recordCancellation);
            }
        }
        if (after.phase() == SagaPhase.FINISHED && (before == null || before.phase() != SagaPhase.FINISHED)) {
            context.counters().recordFinished(after);
        }
    }

    /** Starts the periodic work. Does not wait for the log. */
    void tick() {
        dispatcher.sweep();
        if (timers.isDue() && timersRunning.compareAndSet(false, true)) {
            context.threads().execute(this::runTimers);
        }
    }

    private void runTimers() {
        try {
            timers.run();
        } catch (NotLeaderException
                | RejectedRequestException
                | RetainedFacts.UnavailableException
                | CompletionException e) {
            LOG.debug("Failed to run the timers of sagas, will retry: group={}", group, e);
        } finally {
            timersRunning.set(false);
        }
    }

    boolean isCurrent() {
        return log.isCurrent();
    }

    void close() {
        log.close();
    }
}
