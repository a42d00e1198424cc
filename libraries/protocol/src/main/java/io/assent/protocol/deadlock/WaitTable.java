package io.assent.protocol.deadlock;

import io.assent.protocol.TransactionId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The latest report of each participant instance, and the victims that have been selected.
 *
 * <p>The table only advises. A victim's own participant rolls its unprepared branch back, which it may do at any time.
 * A lost, late or false report can therefore delay or abort a transaction, but cannot split its outcome (P13).
 *
 * <p>Times are milliseconds of a monotonic clock. This class is not thread-safe.
 */
public final class WaitTable {

    /** How long a report counts if its instance sends no other. */
    public static final long EXPIRY_MILLIS = 3_000;

    /** The maximum number of branches and blockers in all reports, counted together. */
    public static final int MAX_SIZE = 50_000;

    /** A reported branch. It stays the same object while its instance reports it without a change. */
    private static final class Entry {
        private final String participant;
        private final long since;
        private ObservedWait branch;
        private long until;
        private @Nullable Deadlock victimOf;

        Entry(String participant, ObservedWait branch, long now) {
            this.participant = participant;
            this.branch = branch;
            this.since = now;
        }
    }

    /**
     * The effect of a report.
     *
     * @param detected the deadlocks that the report has confirmed
     * @param toAbort the deadlocks whose victim waits at the reporting instance
     */
    public record Result(List<Deadlock> detected, List<Deadlock> toAbort) {}

    private final NavigableMap<String, List<Entry>> reports = new TreeMap<>();

    /** Replaces an instance's report. Returns empty, and drops that report, if the table is full. */
    public Optional<Result> report(String participant, String instance, List<ObservedWait> branches, long now) {
        expire(now);
        String reporter = key(participant, instance);
        Map<ObservedWait, Entry> earlier = new LinkedHashMap<>();
        Objects.requireNonNullElse(reports.remove(reporter), List.<Entry>of())
                .forEach(entry -> earlier.put(entry.branch.withoutAge(), entry));
        if (Stream.concat(entries().map(entry -> entry.branch), branches.stream())
                        .mapToInt(ObservedWait::size)
                        .sum()
                > MAX_SIZE) {
            return Optional.empty();
        }
        List<Entry> current = new ArrayList<>();
        for (ObservedWait branch : branches) {
            Entry entry = earlier.computeIfAbsent(branch.withoutAge(), any -> new Entry(participant, branch, now));
            entry.branch = branch;
            entry.until = now;
            current.add(entry);
        }
        reports.put(reporter, current);
        List<Deadlock> detected = WaitGraph.find(
                waits(now), deadlocksOf(entries()).map(Deadlock::victim).toList());
        for (Deadlock deadlock : detected) {
            entries()
                    .filter(entry -> entry.branch.resource() != null
                            && entry.branch.transaction().equals(deadlock.victim()))
                    .forEach(entry -> entry.victimOf = deadlock);
        }
        return Optional.of(
                new Result(detected, deadlocksOf(current.stream()).distinct().toList()));
    }

    /** Returns the current waits. */
    public List<Wait> waits(long now) {
        expire(now);
        NavigableMap<String, Entry> bySession = new TreeMap<>();
        for (Entry entry : entries().toList()) {
            String session = entry.branch.session();
            if (session != null) {
                bySession.merge(
                        key(entry.participant, session), entry, (one, other) -> one.until > other.until ? one : other);
            }
        }
        return entries()
                .filter(entry -> entry.branch.resource() != null)
                .map(entry -> resolve(entry, bySession, now))
                .toList();
    }

    /** Replaces sessions with their transactions. A session that no instance claims is assumed to end by itself. */
    private static Wait resolve(Entry waiter, Map<String, Entry> bySession, long now) {
        ObservedWait branch = waiter.branch;
        NavigableSet<TransactionId> blockers = new TreeSet<>(branch.transactions());
        long since = waiter.since;
        long until = waiter.until;
        for (String session : branch.sessions()) {
            Entry holder = bySession.get(key(waiter.participant, session));
            if (holder != null) {
                blockers.add(holder.branch.transaction());
                since = Math.max(since, holder.since);
                until = Math.min(until, holder.until);
            } else if (branch.resource() == ObservedWait.Resource.CONNECTION) {
                blockers.clear();
                break;
            }
        }
        blockers.remove(branch.transaction());
        return new Wait(
                branch.transaction(),
                waiter.participant,
                Objects.requireNonNull(branch.resource()),
                List.copyOf(blockers),
                branch.ageMillis() + now - waiter.until,
                since,
                until);
    }

    private void expire(long now) {
        reports.values().removeIf(report -> report.isEmpty() || now - report.getFirst().until > EXPIRY_MILLIS);
    }

    private Stream<Entry> entries() {
        return reports.values().stream().flatMap(List::stream);
    }

    private static Stream<Deadlock> deadlocksOf(Stream<Entry> entries) {
        return entries.flatMap(entry -> Stream.ofNullable(entry.victimOf));
    }

    /** A participant ID contains no space. */
    private static String key(String participant, String name) {
        return participant + " " + name;
    }
}
