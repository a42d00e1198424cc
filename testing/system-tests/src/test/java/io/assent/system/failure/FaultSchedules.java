package io.assent.system.failure;

import io.assent.launcher.Polling;
import io.assent.system.failure.FaultInjector.Fault;
import io.assent.system.failure.FaultyHosts.Stall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Overlaps faults within the few seconds of an election. One schedule is random. The others aim at a window that is too
 * narrow for chance, and vary only their pauses. A schedule may miss its window, which is no failure.
 */
final class FaultSchedules {

    enum Schedule {
        VOTE_BEHIND_A_STALLED_SYNC,
        RESEND_BEHIND_A_STALLED_SYNC,
        LOST_REPLY_TO_A_FIRST_ENTRY,
        SNAPSHOT_OVER_A_DEPOSED_LEADERS_LOG,
        TRANSFER_TO_A_LOST_FOLLOWER,
        STALLED_LEADER,
        RANDOM_DURING_A_MOVE,
        RANDOM
    }

    private static final Duration ELECTION_WAIT = Duration.ofSeconds(5);

    private final FaultInjector faults;
    private final Random random;
    private final String leader;
    private final String follower;
    private final String other;

    FaultSchedules(FaultInjector faults, Random random) {
        this.faults = faults;
        this.random = random;
        List<String> replicas = new ArrayList<>(faults.replicas());
        this.leader = replicas.removeFirst();
        Collections.shuffle(replicas, random);
        this.follower = replicas.getFirst();
        this.other = replicas.getLast();
    }

    /** Runs a schedule, and returns the node whose faults continue while the others must commit. */
    String run(Schedule schedule) {
        return switch (schedule) {
            case VOTE_BEHIND_A_STALLED_SYNC -> voteBehindAStalledSync();
            case RESEND_BEHIND_A_STALLED_SYNC -> resendBehindAStalledSync();
            case LOST_REPLY_TO_A_FIRST_ENTRY -> loseReplyToAFirstEntry();
            case SNAPSHOT_OVER_A_DEPOSED_LEADERS_LOG -> snapshotOverADeposedLeadersLog();
            case TRANSFER_TO_A_LOST_FOLLOWER -> transferToALostFollower();
            case STALLED_LEADER -> stallLeader();
            case RANDOM_DURING_A_MOVE -> randomDuringAMove();
            case RANDOM -> randomFaults(List.of(leader, follower, other));
        };
    }

    /** A follower is asked for its vote while it has entries to write, and can then still acknowledge them. */
    private String voteBehindAStalledSync() {
        long term = faults.term(follower);
        Fault stall = faults.stall(follower, Stall.LOGS);
        pause(0, 60);
        faults.hold(leader, other);
        pause(200, 500);
        faults.hold(leader, follower);
        Polling.within(Duration.ofMillis(1_500), Duration.ofMillis(5), () -> faults.term(follower) > term);
        faults.end(stall);
        pause(200, 400);
        return leader;
    }

    /** A follower receives a longer version of a request that it has yet to write, and then loses its leader. */
    private String resendBehindAStalledSync() {
        Fault stall = faults.stall(follower, Stall.LOGS);
        faults.hold(leader, other);
        pause(20, 80);
        Fault lost = faults.hold(leader, follower);
        pause(100, 200);
        faults.breakConnections(leader, follower);
        faults.end(lost);
        pause(500, 900);
        faults.hold(leader, follower);
        faults.end(stall);
        pause(150, 300);
        faults.freeze(leader);
        return leader;
    }

    /** The only follower of a new leader stores its first entry, but the reply is lost. */
    private String loseReplyToAFirstEntry() {
        long term = faults.term(leader);
        faults.freeze(leader);
        pause(100, 200);
        faults.stall(follower, Stall.LOGS);
        faults.stall(other, Stall.LOGS);
        awaitElection(term, follower, other);
        pause(300, 800);
        faults.breakConnections(follower, other);
        pause(50, 150);
        return leader;
    }

    /** A leader is cut off with entries that it cannot commit or write, and returns after the log has been purged. */
    private String snapshotOverADeposedLeadersLog() {
        long term = faults.term(leader);
        List<Fault> isolation = List.of(
                faults.hold(leader, follower),
                faults.hold(leader, other),
                faults.hold(follower, leader),
                faults.hold(other, leader));
        if (random.nextBoolean()) {
            faults.stall(leader, Stall.LOGS);
        }
        awaitElection(term, follower, other);
        pause(1_000, 4_000);
        isolation.forEach(faults::end);
        Stream.of(follower, other).forEach(node -> faults.breakConnections(leader, node));
        pause(0, 1_500);
        faults.freeze(other);
        return other;
    }

    private String transferToALostFollower() {
        faults.transferLeadership(follower);
        pause(0, 150);
        switch (random.nextInt(3)) {
            case 0 -> faults.freeze(follower);
            case 1 -> faults.hold(follower, leader);
            default -> faults.stall(follower, Stall.ALL);
        }
        return follower;
    }

    private String stallLeader() {
        faults.stall(leader, choose(List.of(Stall.values())));
        pause(100, 300);
        return leader;
    }

    private String randomDuringAMove() {
        faults.moveReplica(choose(List.of(leader, follower, other)));
        return randomFaults(FaultyHosts.NODES);
    }

    /** Begins or ends a random fault several times, and returns a random node. */
    private String randomFaults(List<String> nodes) {
        for (int steps = random.nextInt(5, 14); steps > 0; steps--) {
            String node = random.nextInt(3) == 0 ? leader : choose(nodes);
            String peer =
                    choose(nodes.stream().filter(name -> !name.equals(node)).toList());
            // A kill is rare, because the restart takes as long as a whole round.
            switch (choose(List.of(Step.values()))) {
                case STALL_LOGS -> faults.stall(node, Stall.LOGS);
                case STALL_ALL -> faults.stall(node, Stall.ALL);
                case HOLD_OUTGOING -> faults.hold(node, peer);
                case HOLD_INCOMING -> faults.hold(peer, node);
                case BREAK -> faults.breakConnections(node, peer);
                case STOP -> {
                    var _ = random.nextInt(3) == 0 ? faults.kill(node) : faults.freeze(node);
                }
                case TRANSFER -> faults.transferLeadership(node);
                case END_OLDEST -> faults.active().stream().limit(1).forEach(faults::end);
                case END_NEWEST -> faults.active().reversed().stream().limit(1).forEach(faults::end);
            }
            pause(0, random.nextBoolean() ? 150 : 1_200);
        }
        return choose(nodes);
    }

    private enum Step {
        STALL_LOGS,
        STALL_ALL,
        HOLD_OUTGOING,
        HOLD_INCOMING,
        BREAK,
        STOP,
        TRANSFER,
        END_OLDEST,
        END_NEWEST
    }

    private void awaitElection(long term, String... voters) {
        Polling.within(
                ELECTION_WAIT,
                Duration.ofMillis(5),
                () -> Stream.of(voters).allMatch(node -> faults.term(node) > term));
    }

    private <T> T choose(List<T> candidates) {
        return candidates.get(random.nextInt(candidates.size()));
    }

    private void pause(int minMillis, int maxMillis) {
        Polling.pause(Duration.ofMillis(random.nextInt(minMillis, maxMillis)));
    }
}
