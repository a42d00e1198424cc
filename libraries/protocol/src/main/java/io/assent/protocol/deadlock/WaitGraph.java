package io.assent.protocol.deadlock;

import io.assent.protocol.TransactionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds deadlocks by graph reduction. A transaction that does not wait will end, and so releases those that wait for
 * it. The transactions that remain are in a cycle or behind one.
 */
public final class WaitGraph {

    /** Limits the work for one report. Later reports find the remaining cycles. */
    private static final int MAX_CYCLES = 64;

    /** A wait, and the number of its blockers that must still end. */
    private static final class Edge {
        private final Wait wait;
        private int missing;

        Edge(Wait wait) {
            this.wait = wait;
            this.missing = wait.resource() == ObservedWait.Resource.LOCK
                    ? wait.blockers().size()
                    : 1;
        }
    }

    private final NavigableMap<TransactionId, List<Edge>> blocked = new TreeMap<>();
    private final NavigableMap<TransactionId, List<Edge>> byBlocker = new TreeMap<>();

    private WaitGraph(List<Wait> waits) {
        for (Wait wait : waits) {
            if (!wait.blockers().isEmpty()) {
                Edge edge = new Edge(wait);
                blocked.computeIfAbsent(wait.transaction(), any -> new ArrayList<>())
                        .add(edge);
                wait.blockers()
                        .forEach(blocker -> byBlocker
                                .computeIfAbsent(blocker, any -> new ArrayList<>())
                                .add(edge));
            }
        }
        List.copyOf(byBlocker.keySet()).stream()
                .filter(blocker -> !blocked.containsKey(blocker))
                .forEach(this::end);
    }

    /**
     * Returns the confirmed deadlocks, each with another victim. Cycles of locks come first, because their victims may
     * also free the connections for which others wait.
     *
     * @param aborting the victims of earlier deadlocks, which count as ended
     */
    public static List<Deadlock> find(List<Wait> waits, Collection<TransactionId> aborting) {
        List<Wait> locks = waits.stream()
                .filter(wait -> wait.resource() == ObservedWait.Resource.LOCK)
                .toList();
        List<Deadlock> found = new ArrayList<>();
        List<Deadlock> confirmed = new ArrayList<>();
        for (List<Wait> considered : List.of(locks, waits)) {
            WaitGraph graph = new WaitGraph(considered);
            aborting.forEach(graph::end);
            found.forEach(deadlock -> graph.end(deadlock.victim()));
            while (!graph.blocked.isEmpty() && found.size() < MAX_CYCLES) {
                Deadlock deadlock = Deadlock.of(graph.cycle());
                found.add(deadlock);
                if (isConfirmed(graph.evidenceFor(deadlock))) {
                    confirmed.add(deadlock);
                }
                graph.end(deadlock.victim());
            }
        }
        return confirmed;
    }

    /** Returns whether every wait was reported again after the last one had appeared, so that all existed together. */
    private static boolean isConfirmed(List<Wait> waits) {
        long complete = waits.stream().mapToLong(Wait::since).max().orElseThrow();
        return waits.stream().allMatch(wait -> wait.until() > complete);
    }

    /** Returns the waits that prove a deadlock. A wait for a connection also depends on holders outside the cycle. */
    private List<Wait> evidenceFor(Deadlock deadlock) {
        if (deadlock.cycle().stream().allMatch(wait -> wait.resource() == ObservedWait.Resource.LOCK)) {
            return deadlock.cycle();
        }
        List<Wait> evidence = new ArrayList<>();
        Set<TransactionId> seen = new TreeSet<>(List.of(deadlock.victim()));
        Deque<TransactionId> open = new ArrayDeque<>(seen);
        while (!open.isEmpty()) {
            for (Edge edge : blocked.getOrDefault(open.remove(), List.of())) {
                evidence.add(edge.wait);
                edge.wait.blockers().stream().filter(seen::add).forEach(open::add);
            }
        }
        return evidence;
    }

    private void end(TransactionId first) {
        Deque<TransactionId> ending = new ArrayDeque<>(List.of(first));
        while (!ending.isEmpty()) {
            TransactionId transaction = ending.remove();
            blocked.remove(transaction);
            for (Edge edge : Objects.requireNonNullElse(byBlocker.remove(transaction), List.<Edge>of())) {
                List<Edge> remaining = blocked.get(edge.wait.transaction());
                if (--edge.missing == 0 && remaining != null && remaining.remove(edge) && remaining.isEmpty()) {
                    ending.add(edge.wait.transaction());
                }
            }
        }
    }

    /** Every blocked transaction waits for another blocked one, so any path leads into a cycle. */
    private List<Wait> cycle() {
        List<Wait> path = new ArrayList<>();
        NavigableMap<TransactionId, Integer> positions = new TreeMap<>();
        TransactionId next = memberOfKnot();
        while (!positions.containsKey(next)) {
            positions.put(next, path.size());
            path.add(Objects.requireNonNull(blocked.get(next)).getFirst().wait);
            next = path.getLast().blockers().stream()
                    .filter(blocked::containsKey)
                    .findFirst()
                    .orElseThrow();
        }
        return path.subList(Objects.requireNonNull(positions.get(next)), path.size());
    }

    /**
     * Returns a member of a knot: a set of transactions that wait only for each other. A cycle that also waits for a
     * knot may end without a victim of its own. Each search marks all transactions behind its start, so the last start
     * is behind no other set.
     */
    private TransactionId memberOfKnot() {
        Set<TransactionId> seen = new TreeSet<>();
        Deque<TransactionId> open = new ArrayDeque<>();
        TransactionId last = blocked.firstKey();
        for (TransactionId start : blocked.keySet()) {
            if (seen.add(start)) {
                last = start;
                open.add(start);
            }
            while (!open.isEmpty()) {
                for (Edge edge : byBlocker.getOrDefault(open.remove(), List.of())) {
                    if (edge.missing > 0 && seen.add(edge.wait.transaction())) {
                        open.add(edge.wait.transaction());
                    }
                }
            }
        }
        return last;
    }
}
