package io.assent.benchmarks.process;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The elections of a cluster with one group, as recorded in the logs of its nodes. */
public final class Elections {

    /** The argument that makes a coordinator log {@link Step#STARTED} and {@link Step#WON}. */
    public static final String LOGGING = "--logging.level.org.apache.ratis.server.RaftServer=INFO";

    private final List<String> lines;

    /** A step of an election. */
    public enum Step {
        /** A follower has become a candidate. */
        STARTED("FOLLOWER to CANDIDATE at term"),
        /** A candidate has received the votes of a majority. */
        WON("CANDIDATE to LEADER at term"),
        /** The new leader accepts transactions. */
        READY("Became leader: group=0 ");

        private final String message;

        Step(String message) {
            this.message = message;
        }
    }

    /** Creates the elections from log lines that start with a timestamp. */
    public Elections(List<String> lines) {
        this.lines = List.copyOf(lines);
    }

    /** Reads the logs of all nodes. */
    public static Elections of(CoordinatorCluster cluster) throws IOException {
        List<String> lines = new ArrayList<>();
        for (CoordinatorNode node : cluster.nodes()) {
            try (Stream<String> log = Files.lines(node.log())) {
                log.filter(line -> Stream.of(Step.values()).anyMatch(step -> line.contains(step.message)))
                        .forEach(lines::add);
            }
        }
        return new Elections(lines);
    }

    /**
     * Returns the first time at which any node logged the step, at or after the given time.
     *
     * @throws IllegalStateException if no node has logged it
     */
    public Instant first(Step step, Instant from) {
        return times(step, from)
                .min(Comparator.naturalOrder())
                .orElseThrow(() ->
                        new IllegalStateException("No coordinator logged \"" + step.message + "\" after " + from));
    }

    /** Returns the number of leaders that became ready at or after the given time. */
    public long countLeadersSince(Instant from) {
        return times(Step.READY, from).count();
    }

    private Stream<Instant> times(Step step, Instant from) {
        return lines.stream()
                .filter(line -> line.contains(step.message))
                .map(line -> OffsetDateTime.parse(line.substring(0, line.indexOf(' ')))
                        .toInstant())
                .filter(time -> time.toEpochMilli() >= from.toEpochMilli());
    }
}
