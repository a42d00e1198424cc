package io.assent.protocol.simulation;

import io.assent.protocol.TransactionId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Collects a readable log of a run, if enabled. It also counts named trace points, called moments, and runs the
 * callbacks that scenarios register for them.
 */
final class Trace {

    private final Scheduler scheduler;
    private final boolean kept;
    private final List<String> lines = new ArrayList<>();
    private final Map<String, Integer> moments = new LinkedHashMap<>();
    private final Map<String, Runnable> reactions = new LinkedHashMap<>();
    private final Map<TransactionId, String> names = new LinkedHashMap<>();

    Trace(Scheduler scheduler, boolean kept) {
        this.scheduler = scheduler;
        this.kept = kept;
    }

    void line(String place, Supplier<String> text) {
        if (kept) {
            lines.add(String.format("%7d  %-10s %s", scheduler.now(), place, text.get()));
        }
    }

    List<String> lines() {
        return lines;
    }

    /** Returns a short name (T1, T2 and so on), assigned in order of first use. */
    String name(TransactionId id) {
        return names.computeIfAbsent(id, any -> "T" + (names.size() + 1));
    }

    /** Counts a trace point, and runs its callback if there is one. */
    void moment(String name) {
        moments.merge(name, 1, Integer::sum);
        scheduler.note(name.hashCode());
        Runnable reaction = reactions.remove(name);
        if (reaction != null) {
            reaction.run();
        }
    }

    Map<String, Integer> moments() {
        return moments;
    }

    /** Registers a callback for the next time that the trace point is reached. */
    void at(String moment, Runnable reaction) {
        reactions.put(moment, reaction);
    }
}
