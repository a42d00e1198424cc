package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.participant.Participants;
import io.assent.benchmarks.process.CoordinatorCluster;
import java.util.Map;

/** Reads the cost counters: the coordinators' CPU time, log entries, and messages to participants. */
record CostProbe(CoordinatorCluster cluster, Participants participants) implements Probe {

    /** The CPU microseconds of all coordinators. */
    static final String CPU = "cpu";

    /** Entries of the replicated log. */
    static final String ENTRIES = "entries";

    /** Messages that the participants received. */
    static final String MESSAGES = "messages";

    @Override
    public Map<String, Double> read(boolean beginning) {
        double cpuBefore = cpu();
        double entries = cluster.lastIndex();
        double messages = participants.received().messages();
        return Map.of(CPU, beginning ? cpu() : cpuBefore, ENTRIES, entries, MESSAGES, messages);
    }

    private double cpu() {
        return cluster.cpu().toNanos() / 1e3;
    }
}
