package io.assent.coordinator.operations;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.node.PeriodicCheck;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;

/**
 * Logs what a starting node is waiting for, and logs one line when a follower stops or resumes responding or when a group
 * remains without a leader.
 */
@Component
final class StatusLogger {

    private static final Logger LOG = LoggerFactory.getLogger(StatusLogger.class);
    private static final Duration INTERVAL = Duration.ofMillis(500);

    /** The number of checks between two reminders during startup, and the number that an election may take. */
    static final int PATIENCE = 20;

    private final Logs logs;
    private final PeriodicCheck periodic = new PeriodicCheck("assent-status");

    // Confined to the thread of the checks.
    private final Set<String> unreachable = new TreeSet<>();
    private boolean ready;
    private int checksStarting;
    private int checksWithoutLeader;

    StatusLogger(Logs logs) {
        this.logs = logs;
    }

    @EventListener(ApplicationStartedEvent.class)
    void start() {
        periodic.start(INTERVAL, this::check);
    }

    @EventListener(ContextClosedEvent.class)
    @Order(Ordered.HIGHEST_PRECEDENCE)
    void stop() {
        periodic.stop();
    }

    void check() {
        if (logs.awaitsAdmission()) {
            return;
        }
        Map<Integer, Log.Status> groups = new TreeMap<>();
        logs.established().forEach(log -> groups.put(log.state().group(), log.status()));
        List<Integer> leaderless = select(groups, status -> status.leadership().leader() == null);
        if (ready) {
            checkLeaders(leaderless);
        } else {
            checkStartup(groups, leaderless);
        }
        checkFollowers(groups);
    }

    private static List<Integer> select(Map<Integer, Log.Status> groups, Predicate<Log.Status> condition) {
        return groups.entrySet().stream()
                .filter(group -> condition.test(group.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private void checkStartup(Map<Integer, Log.Status> groups, List<Integer> leaderless) {
        List<Integer> behind = select(groups, status -> !status.caughtUp());
        if (behind.isEmpty() && logs.established().stream().anyMatch(Log::awaitsAcceptorReplacement)) {
            if (checksStarting++ % PATIENCE == 0) {
                LOG.info("Not ready yet. Completing the Paxos Commit transactions of this node's lost acceptor."
                        + " Keep the data of the other nodes until then");
            }
            return;
        }
        ready = behind.isEmpty();
        if (ready) {
            LOG.info("This node is ready");
        }
        if (ready || checksStarting++ % PATIENCE != 0) {
            return;
        }
        if (leaderless.isEmpty()) {
            LOG.info("Not ready yet. Catching up with the log: groups={}", behind);
        } else {
            LOG.info(
                    "Not ready yet. Waiting for a leader, which needs a majority of the nodes to be running: groups={}"
                            + " nodes={}",
                    leaderless,
                    groups.values().stream()
                            .flatMap(status -> status.replicas().stream())
                            .map(Log.Replica::node)
                            .distinct()
                            .toList());
        }
    }

    private void checkLeaders(List<Integer> leaderless) {
        if (leaderless.isEmpty()) {
            if (checksWithoutLeader >= PATIENCE) {
                LOG.info("Every group has a leader again");
            }
            checksWithoutLeader = 0;
        } else if (++checksWithoutLeader == PATIENCE) {
            LOG.warn(
                    "No leader has been elected. Check that a majority of the nodes is running and that they can reach"
                            + " each other's Raft addresses. If a majority has lost its data, restore a backup: groups={}",
                    leaderless);
        }
    }

    /** Reports on the followers of the groups that this node leads. A follower knows nothing about the others. */
    private void checkFollowers(Map<Integer, Log.Status> groups) {
        Map<String, Boolean> responding = new TreeMap<>();
        groups.values().stream()
                .filter(status -> status.leadership().ready())
                .flatMap(status -> status.replicas().stream())
                .filter(replica -> replica.role() != Log.Role.LEADER && replica.id() != null)
                .forEach(replica ->
                        responding.merge(replica.node(), replica.role() == Log.Role.FOLLOWER, Boolean::logicalOr));
        unreachable.retainAll(responding.keySet());
        responding.forEach((node, responds) -> {
            if (responds && unreachable.remove(node)) {
                LOG.info("Node {} is responding again", node);
            } else if (!responds && unreachable.add(node)) {
                LOG.warn(
                        "Node {} is not responding. This is expected while it restarts. Otherwise check that it is"
                                + " running and that its Raft address is reachable",
                        node);
            }
        });
    }
}
