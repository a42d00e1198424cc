package io.assent.coordinator.cluster.failover;

import io.assent.coordinator.leader.PeerProbes.Result;
import io.assent.protocol.api.ClusterView.FailedConnection;
import io.assent.protocol.api.ClusterView.Failover;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Determines from the probes of one group's voters whether the followers could elect a leader among themselves.
 *
 * <p>A probe also fails if its target is stopped or stalled. A connection therefore counts as failed only if its probes
 * fail in several consecutive rounds, in each of which the leader has other evidence that both nodes are running.
 */
final class FailoverAssessor {

    /** More rounds than a failed probe and the evidence of a running node can overlap during a restart. */
    static final int CONFIRMING_ROUNDS = 4;

    /**
     * What the leader knows about a voter in one round.
     *
     * @param running whether the node has responded to the leader, on any port
     * @param probes the results of its probes by target, as far as they are known
     */
    record Voter(String node, boolean running, Map<String, Result> probes) {}

    private record Connection(String from, String to) {}

    private Map<Connection, Integer> failedRounds = Map.of();

    /** Evaluates the next round. The voters include the leader. */
    Failover assess(String leader, List<Voter> voters) {
        List<Voter> running = voters.stream().filter(Voter::running).toList();
        Map<Connection, Integer> rounds = new HashMap<>();
        Set<Connection> working = new HashSet<>();
        List<FailedConnection> failed = new ArrayList<>();
        for (Voter from : running) {
            for (Voter to : running) {
                Result result = from.probes().get(to.node());
                if (result == null) {
                    continue;
                }
                Connection connection = new Connection(from.node(), to.node());
                String cause = result.cause();
                if (cause == null) {
                    working.add(connection);
                    continue;
                }
                int count = Math.min(CONFIRMING_ROUNDS, failedRounds.getOrDefault(connection, 0) + 1);
                rounds.put(connection, count);
                if (count == CONFIRMING_ROUNDS) {
                    failed.add(
                            new FailedConnection(from.node(), to.node(), cause, Objects.toString(result.detail(), "")));
                }
            }
        }
        failedRounds = rounds;
        Set<String> survivors = running.stream()
                .map(Voter::node)
                .filter(node -> !node.equals(leader))
                .collect(Collectors.toSet());
        return new Failover(stateOf(survivors, voters.size() / 2 + 1, working), List.copyOf(failed));
    }

    private String stateOf(Set<String> survivors, int majority, Set<Connection> working) {
        if (survivors.size() < majority) {
            return Failover.TOO_FEW_REPLICAS;
        }
        if (electsLeader(survivors, majority, working::contains)) {
            return Failover.POSSIBLE;
        }
        return electsLeader(survivors, majority, each -> failedRounds.getOrDefault(each, 0) < CONFIRMING_ROUNDS)
                ? Failover.UNKNOWN
                : Failover.BLOCKED;
    }

    /**
     * Returns whether an election succeeds whichever survivor has the longest log. A node that cannot reach a majority
     * cannot win, and if its log is the longest, it votes for no other node either, so it is left out.
     */
    private static boolean electsLeader(Set<String> survivors, int majority, Predicate<Connection> works) {
        Set<String> candidates = survivors.stream()
                .filter(from -> survivors.stream()
                                .filter(to -> to.equals(from) || works.test(new Connection(from, to)))
                                .count()
                        >= majority)
                .collect(Collectors.toSet());
        return !candidates.isEmpty() && (candidates.equals(survivors) || electsLeader(candidates, majority, works));
    }
}
