package io.assent.benchmarks.scaling;

import io.assent.benchmarks.load.Callers;
import io.assent.benchmarks.load.Timeline;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.state.SlotRange;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Begins transactions at a fixed rate through the SDK's client, which also retries them. The protocols alternate. Each
 * round has one transaction with an idempotency key in each slot range, and one without a key. The latter is followed
 * by a repeated begin request with an earlier key.
 */
final class MixedLoad implements AutoCloseable {

    /** The transactions per second. With the timeout, it also limits the number of transactions in flight. */
    static final int RATE = 20;

    static final List<Protocol> PROTOCOLS = List.of(Protocol.TWO_PHASE, Protocol.THREE_PHASE, Protocol.PAXOS_COMMIT);

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
    private static final int CALLERS = 16;
    private static final int WARM_UP_ROUND = 150;

    /**
     * One transaction. The times are {@link System#nanoTime} values.
     *
     * @param outcome null if the client received none
     */
    record Result(
            Protocol protocol,
            long began,
            long ended,
            @Nullable Outcome outcome) {}

    private record UsedKey(String key, TransactionId transaction) {}

    private final RestCoordinatorClient client;
    private final List<Member> members;
    private final int slotRanges;
    private final OutcomeAudit audit;
    private final Queue<Result> results = new ConcurrentLinkedQueue<>();
    private final Map<Integer, Timeline> commits = new ConcurrentSkipListMap<>();
    private final List<UsedKey> keys = Collections.synchronizedList(new ArrayList<>());
    private final Queue<String> problems = new ConcurrentLinkedQueue<>();
    private final AtomicLong repeats = new AtomicLong();
    private final AtomicLong confirmedRepeats = new AtomicLong();
    private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
    private final ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor();

    /**
     * Creates the load without starting it.
     *
     * @param slotRanges the number of equal slot ranges through which the keys rotate, so that the group of each range
     *     receives transactions at short, regular intervals
     */
    MixedLoad(List<URI> coordinators, List<Member> members, int slotRanges, OutcomeAudit audit) {
        this.client = new RestCoordinatorClient(coordinators, null, CONNECT_TIMEOUT, TIMEOUT);
        this.members = List.copyOf(members);
        this.slotRanges = slotRanges;
        this.audit = audit;
    }

    /** Runs transactions as fast as possible, so that the nodes have compiled their code as in a cluster in service. */
    void warmUp(Duration duration) {
        client.cluster(Deadline.in(TIMEOUT)); // A service does this at startup.
        Deadline until = Deadline.in(duration);
        while (!until.isOver()) {
            Callers.each(WARM_UP_ROUND, CALLERS, this::run);
        }
    }

    void start() {
        AtomicLong numbers = new AtomicLong();
        var _ = clock.scheduleAtFixedRate(
                () -> callers.execute(() -> run(numbers.getAndIncrement())),
                0,
                TimeUnit.SECONDS.toNanos(1) / RATE,
                TimeUnit.NANOSECONDS);
    }

    private void run(long number) {
        Protocol protocol = PROTOCOLS.get((int) (number % PROTOCOLS.size()));
        int range = (int) (number % (slotRanges + 1));
        boolean keyed = range < slotRanges;
        long began = System.nanoTime();
        Outcome outcome = null;
        try {
            Deadline until = Deadline.in(TIMEOUT);
            outcome = keyed
                    ? runWithKey(protocol, keyInRange(range), until)
                    : commit(client.begin(request(protocol), until), until);
        } catch (RuntimeException e) {
            problems.add(e.toString());
        }
        results.add(new Result(protocol, began, System.nanoTime(), outcome));
        if (!keyed && !keys.isEmpty()) {
            repeat(keys.get(ThreadLocalRandom.current().nextInt(keys.size())));
        }
    }

    private String keyInRange(int range) {
        return Stream.generate(() -> UUID.randomUUID().toString())
                .filter(key -> SlotRange.slotOf(key) * slotRanges / SlotRange.SLOTS == range)
                .findFirst()
                .orElseThrow();
    }

    private static BeginRequest request(Protocol protocol) {
        return new BeginRequest(protocol.name(), TIMEOUT.toString(), null, null, null);
    }

    private Outcome runWithKey(Protocol protocol, String key, Deadline until) {
        TransactionView begun = client.begin(request(protocol), key, until).transaction();
        TransactionId id = TransactionId.parse(begun.id());
        Outcome outcome = commit(id, until);
        keys.add(new UsedKey(key, id));
        return outcome;
    }

    private Outcome commit(TransactionId id, Deadline until) {
        Outcome outcome;
        try {
            outcome = Outcome.valueOf(
                    String.valueOf(client.commit(id, members, until).outcome()));
        } catch (TransactionAbortedException e) {
            problems.add(id.protocol() + ": " + e.getMessage());
            outcome = Outcome.ABORTED;
        }
        audit.recordOutcome(id.toString(), outcome);
        if (outcome == Outcome.COMMITTED) {
            commits.computeIfAbsent(id.group(), group -> new Timeline()).add(System.nanoTime());
        }
        return outcome;
    }

    private void repeat(UsedKey used) {
        repeats.incrementAndGet();
        try {
            CoordinatorClient.KeyedBegin again =
                    client.begin(request(used.transaction().protocol()), used.key(), Deadline.in(TIMEOUT));
            if (again.transaction().id().equals(used.transaction().toString())) {
                confirmedRepeats.incrementAndGet();
            } else {
                problems.add(used + " returned " + again.transaction().id());
            }
        } catch (RuntimeException e) {
            problems.add(used + " failed: " + e);
        }
    }

    /** Repeats the begin request of every key. */
    void repeatAllKeys() {
        Callers.each(keys.size(), CALLERS, number -> repeat(keys.get((int) number)));
    }

    /** Returns the number of repeated begin requests. */
    long repeats() {
        return repeats.get();
    }

    /** Returns the number of repeated begin requests that did not return the transaction of their key. */
    long unconfirmedRepeats() {
        return repeats.get() - confirmedRepeats.get();
    }

    List<Result> results() {
        return List.copyOf(results);
    }

    /** Returns the times at which commits were reported, by group number. */
    Map<Integer, Timeline> commits() {
        return commits;
    }

    /** Returns a description of each abort and failure. */
    List<String> problems() {
        return List.copyOf(problems);
    }

    /** Stops beginning transactions, and waits for those in flight. */
    @Override
    public void close() {
        clock.close();
        callers.close();
    }
}
