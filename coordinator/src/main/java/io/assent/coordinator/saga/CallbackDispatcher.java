package io.assent.coordinator.saga;

import io.assent.coordinator.leader.HeapAllowance;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.saga.Callback;
import io.assent.protocol.saga.CallbackResult;
import io.assent.protocol.saga.Callbacks;
import io.assent.protocol.saga.Participant;
import io.assent.protocol.saga.Progress;
import io.assent.protocol.saga.Relation;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaChange;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaRows;
import io.assent.protocol.saga.SagaRows.Recipient;
import io.assent.protocol.state.RetainedFacts;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the callbacks that are due in one group during one term, until each has a final response. Thread-safe.
 *
 * <p>The queue is an index in the store, by host. A callback starts as soon as its change has been applied, and a
 * periodic sweep of the index finds those that must be retried, found no capacity, or were left by an earlier leader.
 * Each host has its own limits and its own position in the index, so an unavailable host neither fills the heap nor
 * delays other hosts.
 */
final class CallbackDispatcher {

    private static final Logger LOG = LoggerFactory.getLogger(CallbackDispatcher.class);

    private static final int MAX_HOSTS = 4_096;
    private static final int REQUESTS_PER_HOST = 64;

    /** The limit on the new callbacks to one host that are in progress or waiting for a request slot. */
    private static final int STARTED_PER_HOST = 512;

    /** The same limit for the callbacks that a sweep has found. It leaves half of the request slots to new ones. */
    private static final int SWEPT_PER_HOST = REQUESTS_PER_HOST / 2;

    /** The heap that a callback holds in its thread and in the HTTP client, apart from its saga. */
    private static final int CALLBACK_BYTES = 48 * 1024;

    private static final int ROWS_PER_SWEEP = 256;
    private static final int MAX_REMEMBERED = 20_000;
    private static final long DISCOVERY_MILLIS = 5_000;

    private final SagaLog log;
    private final CallbackClient client;
    private final SteadyClock clock;
    private final Executor threads;
    private final HeapAllowance heap;
    private final Map<Long, Host> hosts = new ConcurrentHashMap<>();
    private final Map<Recipient, Run> running = new ConcurrentHashMap<>();

    /** The unsuccessful attempts, oldest first. A callback that is evicted loses only its delay and its count. */
    private final SequencedMap<Recipient, Retry> retries = new LinkedHashMap<>();

    /** Confined to the sweeping thread. */
    private long nextDiscovery;

    private static final class Host {
        final Semaphore requests = new Semaphore(REQUESTS_PER_HOST, true);
        final AtomicInteger started = new AtomicInteger();
        final AtomicInteger swept = new AtomicInteger();

        /** Whether the host is using the one request that it gets even if the callbacks have used up their heap. */
        final AtomicBoolean beyondHeap = new AtomicBoolean();

        /** The position of the sweep. Confined to the sweeping thread. */
        @Nullable
        Recipient cursor;
    }

    /**
     * An attempt to send whichever callback is due to a participant.
     *
     * @param count the host's counter against which it counts
     * @param repeated whether the callback may have been sent before
     */
    private record Attempt(Host host, AtomicInteger count, boolean repeated) {}

    /** The attempt in progress for one participant, and the one that follows it. {@code done} completes after both. */
    private record Run(
            CompletableFuture<Boolean> done, @Nullable Attempt next) {}

    CallbackDispatcher(SagaLog log, CallbackClient client, SteadyClock clock, Executor threads, HeapAllowance heap) {
        this.log = log;
        this.client = client;
        this.clock = clock;
        this.threads = threads;
        this.heap = heap;
    }

    /** Starts the callbacks that an applied change has made due. */
    void onChanged(Saga before, Saga after) {
        List<Callback> earlier = Callbacks.due(before);
        List<Callback> due = Callbacks.due(after);
        for (Callback callback : earlier) {
            if (!due.contains(callback)) {
                forget(new Recipient(after.id(), callback.participant()));
            }
        }
        due.stream().filter(callback -> !earlier.contains(callback)).forEach(callback -> start(after, callback, false));
    }

    /** Starts the due callbacks of a saga without waiting for their delay. */
    void retryNow(Saga saga, Predicate<Callback> selected) {
        Callbacks.due(saga).stream().filter(selected).forEach(callback -> start(saga, callback, true));
    }

    /** Waits until no callback of the saga is in progress, or until the given {@link System#nanoTime}. */
    void awaitRound(Saga saga, long deadlineNanos) {
        try {
            // A callback starts its successor before it ends, but a pass can miss a successor that it has passed.
            int idlePasses = 0;
            while (idlePasses < 2) {
                idlePasses++;
                for (Participant participant : saga.participants().reversed()) {
                    Run run = running.get(new Recipient(saga.id(), participant.number()));
                    if (run != null) {
                        idlePasses = 0;
                        run.done().get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
                    }
                }
            }
        } catch (TimeoutException | ExecutionException e) {
            LOG.debug("Stopped waiting for the callbacks of a saga: saga={}", saga.id(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Continues the sweep of each host. Must be called periodically, by one thread at a time. */
    void sweep() {
        long now = clock.millis();
        SagaRows rows = log.rows();
        if (now >= nextDiscovery) {
            nextDiscovery = now + DISCOVERY_MILLIS;
            hosts.entrySet()
                    .removeIf(host -> host.getValue().started.get()
                                            + host.getValue().swept.get()
                                    == 0
                            && rows.recipients(host.getKey(), null, 1).isEmpty());
            OptionalLong key = rows.nextHost(0);
            while (key.isPresent() && host(key.getAsLong()) != null) {
                key = rows.nextHost(key.getAsLong() + 1);
            }
        }
        hosts.forEach((key, host) -> sweep(rows, key, host, now));
    }

    private void sweep(SagaRows rows, long key, Host host, long now) {
        int room = SWEPT_PER_HOST - host.swept.get();
        if (room <= 0) {
            return;
        }
        List<Recipient> page = rows.recipients(key, host.cursor, ROWS_PER_SWEEP);
        for (Recipient recipient : page) {
            if (isWaiting(recipient, now)) {
                if (room-- == 0) {
                    return;
                }
                launch(recipient, new Attempt(host, host.swept, true));
            }
            host.cursor = recipient;
        }
        if (page.size() < ROWS_PER_SWEEP) {
            host.cursor = null;
        }
    }

    /** Checks in the order in which a callback moves from its change to an attempt, and on to a delay. */
    private boolean isWaiting(Recipient recipient, long now) {
        if (log.isChanging(recipient.id()) || running.containsKey(recipient)) {
            return false;
        }
        Retry retry = retryOf(recipient);
        return retry == null || retry.dueAt() <= now;
    }

    private @Nullable Host host(long key) {
        return hosts.size() < MAX_HOSTS ? hosts.computeIfAbsent(key, any -> new Host()) : hosts.get(key);
    }

    private void start(Saga saga, Callback callback, boolean repeated) {
        Host host = host(SagaRows.hostOf(saga, callback));
        if (host != null && host.started.get() < STARTED_PER_HOST) {
            launch(new Recipient(saga.id(), callback.participant()), new Attempt(host, host.started, repeated));
        }
    }

    /** Starts an attempt. If the participant has one in progress, a new callback follows it and a repetition is dropped. */
    private void launch(Recipient recipient, Attempt attempt) {
        Run run = new Run(new CompletableFuture<>(), null);
        Run current = running.merge(
                recipient, run, (other, own) -> attempt.repeated() ? other : new Run(other.done(), attempt));
        if (run.equals(current)) {
            execute(recipient, attempt, run.done());
        }
    }

    private void execute(Recipient recipient, Attempt attempt, CompletableFuture<Boolean> done) {
        attempt.count().incrementAndGet();
        threads.execute(() -> {
            try {
                send(recipient, attempt);
            } catch (NotLeaderException | RejectedRequestException | RetainedFacts.UnavailableException e) {
                LOG.debug("Failed to record a callback, which will be repeated: saga={}", recipient.id(), e);
            } finally {
                attempt.count().decrementAndGet();
                finish(recipient, done);
            }
        });
    }

    private void finish(Recipient recipient, CompletableFuture<Boolean> done) {
        Run idle = new Run(done, null);
        if (running.remove(recipient, idle)) {
            done.complete(true);
        } else {
            Run queued = Objects.requireNonNull(running.put(recipient, idle));
            execute(recipient, Objects.requireNonNull(queued.next()), done);
        }
    }

    /**
     * Sends the callback that is due once a request slot is free, and records the response. A callback for which the
     * heap has no room is left to a sweep.
     */
    private void send(Recipient recipient, Attempt attempt) {
        Retry earlier;
        CallbackClient.Reply reply;
        attempt.host().requests.acquireUninterruptibly();
        boolean beyondHeap = heap.isUsedUp();
        if (beyondHeap && attempt.host().beyondHeap.getAndSet(true)) {
            attempt.host().requests.release();
            return;
        }
        long bytes = 0;
        try {
            Saga saga = log.isCurrent() ? log.rows().find(recipient.id()) : null;
            Callback callback = saga == null ? null : dueTo(saga, recipient.participant());
            if (saga == null || callback == null) {
                return;
            }
            bytes = CALLBACK_BYTES + SagaSize.of(saga);
            heap.add(bytes);
            Retry known = retryOf(recipient);
            earlier = known != null && known.callback().equals(callback)
                    ? known
                    : Retry.first(callback, attempt.repeated());
            reply = client.send(saga, callback, earlier.arrived());
        } finally {
            heap.remove(bytes);
            if (beyondHeap) {
                attempt.host().beyondHeap.set(false);
            }
            attempt.host().requests.release();
        }
        record(recipient, earlier, reply);
    }

    private static @Nullable Callback dueTo(Saga saga, int participant) {
        return Callbacks.due(saga).stream()
                .filter(callback -> callback.participant() == participant)
                .findFirst()
                .orElse(null);
    }

    private void record(Recipient recipient, Retry earlier, CallbackClient.Reply reply) {
        Progress.Attempts attempts = earlier.attempts().plus(new Progress.Attempts(1, reply.error()));
        Retry next = earlier.next(attempts, reply.arrived(), clock.millis());
        // Remembered first, so that the delay also holds if the response cannot be logged.
        remember(recipient, next);
        SagaEvent.Responded event =
                new SagaEvent.Responded(earlier.callback(), reply.result(), reply.statusUrl(), attempts);
        if (reply.result() == CallbackResult.UNKNOWN) {
            onUnsuccessful(recipient, event);
            return;
        }
        boolean recorded = log.update(recipient.id(), saga -> Optional.of(event))
                .filter(SagaChange::isChanged)
                .isPresent();
        if (reply.result() != CallbackResult.IN_PROGRESS) {
            forget(recipient);
        } else if (recorded) {
            remember(recipient, earlier.next(Progress.Attempts.NONE, true, clock.millis()));
        }
        if (recorded && reply.result() == CallbackResult.FAILED) {
            LOG.warn(
                    "A step of a saga has failed permanently and needs an operator: saga={} step={} error=\"{}\"",
                    recipient.id(),
                    recipient.participant(),
                    reply.error());
        }
    }

    /** Lets the saga decide whether to retry a request to forget. Every other callback is retried (S8, S11). */
    private void onUnsuccessful(Recipient recipient, SagaEvent.Responded event) {
        Callback callback = event.callback();
        String error = event.attempts().lastError();
        boolean abandoned = callback.relation() == Relation.FORGET
                && log.update(recipient.id(), saga -> Optional.of(event))
                        .filter(change -> Callbacks.due(change.before()).contains(callback))
                        .filter(change -> !Callbacks.due(change.after()).contains(callback))
                        .isPresent();
        if (abandoned) {
            LOG.warn(
                    "A settled step has not confirmed the deletion of its row. Delete it from assent_saga_step:"
                            + " saga={} step={} error=\"{}\"",
                    recipient.id(),
                    recipient.participant(),
                    error);
        } else {
            LOG.debug(
                    "A callback will be retried: saga={} step={} error=\"{}\"",
                    recipient.id(),
                    recipient.participant(),
                    error);
        }
    }

    /** Returns the unsuccessful attempts of the participant's latest callback, or null if none is remembered. */
    synchronized @Nullable Retry retryOf(Recipient recipient) {
        return retries.get(recipient);
    }

    private synchronized void remember(Recipient recipient, Retry retry) {
        retries.putLast(recipient, retry);
        if (retries.size() > MAX_REMEMBERED) {
            retries.pollFirstEntry();
        }
    }

    private synchronized void forget(Recipient recipient) {
        retries.remove(recipient);
    }
}
