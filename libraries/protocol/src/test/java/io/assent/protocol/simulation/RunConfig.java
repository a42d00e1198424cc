package io.assent.protocol.simulation;

import io.assent.protocol.Protocol;
import io.assent.protocol.coordinator.IntentLog;
import java.util.List;

/**
 * The configuration of one simulation run. Each kind of fault is disabled in some runs, which makes rare combinations
 * of the others more likely (swarm testing). Probabilities are per opportunity, and times are in milliseconds.
 */
record RunConfig(
        int nodes,
        int participants,
        int instances,
        int transactions,
        IntentLog intent,
        NetworkConfig wire,
        FaultRates trouble,
        Workload workload,
        Mix mix,
        Faults faults,
        long timeout,
        long retention) {

    /**
     * The mix of commit protocols.
     *
     * @param threePhase the share of transactions that use three-phase commit
     * @param paxos the share of the remaining transactions that use Paxos Commit
     * @param peers whether participants query each other if no coordinator provides the outcome
     * @param outage how often all coordinators are killed at once
     */
    record Mix(double threePhase, double paxos, boolean peers, double outage) {

        /** Two-phase commit alone. */
        static final Mix TWO_PHASE = new Mix(0, 0, false, 0);

        static Mix only(Protocol protocol) {
            return switch (protocol) {
                case TWO_PHASE -> Mix.TWO_PHASE;
                case THREE_PHASE -> new Mix(1, 0, true, 0);
                case PAXOS_COMMIT -> new Mix(0, 1, false, 0);
            };
        }

        /**
         * Derives the mix from the seed without using the random stream. Half of the seeds use only two-phase commit.
         */
        static Mix of(long seed) {
            if (seed % 6 == 1) {
                return new Mix(0, seed % 12 == 1 ? 1 : 0.6, false, 0);
            }
            if (seed % 3 != 0) {
                return TWO_PHASE;
            }
            return new Mix(seed % 2 == 0 ? 1 : 0.6, 0, seed % 5 != 0, seed % 7 < 4 ? 1 : 0);
        }
    }

    /**
     * The fault rates and latency range of the network.
     *
     * @param healthy whether no transaction has a reason to abort. A business call then arrives exactly once, its caller
     *     waits for the response, and the initiators avoid conflicts and mistakes.
     */
    record NetworkConfig(double loss, double duplicate, double late, long fastest, long slowest, boolean healthy) {
        NetworkConfig(double loss, double duplicate, double late, long fastest, long slowest) {
            this(loss, duplicate, late, fastest, slowest, false);
        }
    }

    /** The fault rates of the processes, the log and the databases, and the kind of database. */
    record FaultRates(
            double nodeCrash,
            double participantCrash,
            double partition,
            double election,
            double compaction,
            double unknownAppend,
            double databaseError,
            long lingering,
            boolean serverDatabase,
            boolean boundConnections) {}

    /** The probabilities of the initiators' behaviors. */
    record Workload(
            double keyed,
            double enlistFirst,
            double secondCall,
            double readOnly,
            double prepareNow,
            double alone,
            double carelessCommit,
            double abort,
            double vanish,
            double lostAnswer,
            double restartBetween,
            double impatient,
            double leaveEarly) {}

    /** The area in which a run has more frequent faults. */
    private enum Theme {
        ANYTHING,
        CARELESS_INITIATORS,
        TROUBLED_LOG,
        TROUBLED_PARTICIPANTS
    }

    static RunConfig of(Scheduler chance, Mix mix, Faults faults) {
        Theme theme = Theme.values()[chance.below(Theme.values().length)];
        boolean log = theme == Theme.TROUBLED_LOG;
        boolean participants = theme == Theme.TROUBLED_PARTICIPANTS;
        boolean careless = theme == Theme.CARELESS_INITIATORS;
        NetworkConfig wire = new NetworkConfig(
                some(chance, 0.12),
                some(chance, 0.15),
                some(chance, 0.04),
                1,
                chance.chance(0.6) ? chance.between(3, 25) : 120);
        FaultRates trouble = new FaultRates(
                some(chance, 1.0, log),
                some(chance, 1.0, participants),
                some(chance, 1.0, log),
                some(chance, 1.0, log),
                some(chance, 1.0),
                some(chance, 0.25, log),
                some(chance, 0.12, participants),
                log || chance.chance(0.6) ? chance.between(50, 4_000) : 0,
                chance.chance(0.5),
                chance.chance(0.4));
        Workload workload = new Workload(
                some(chance, 0.5),
                some(chance, 0.5),
                some(chance, 0.9, careless),
                some(chance, 0.5),
                some(chance, 0.7),
                some(chance, 0.5),
                some(chance, 1.0, careless),
                some(chance, 0.12),
                some(chance, 0.15),
                some(chance, 0.12, careless),
                some(chance, 0.4, careless),
                some(chance, 0.5),
                some(chance, 0.3, careless));
        IntentLog[] intents = IntentLog.values();
        return new RunConfig(
                chance.chance(0.75) ? 3 : 5,
                (int) chance.between(2, 4),
                chance.chance(0.6) ? 1 : 2,
                (int) chance.between(8, 30),
                intents[chance.below(intents.length)],
                wire,
                trouble,
                workload,
                mix,
                faults,
                chance.between(900, 7_000),
                // Some runs expire transactions while their messages are still in flight.
                chance.chance(0.15) ? chance.between(50, 800) : chance.between(1_500, 8_000));
    }

    /** Returns a configuration without faults. */
    static RunConfig faultFree(IntentLog intent, Mix mix) {
        return new RunConfig(
                3,
                3,
                1,
                20,
                intent,
                new NetworkConfig(0, 0, 0, 1, 5),
                new FaultRates(0, 0, 0, 0, 0, 0, 0, 0, false, false),
                new Workload(0.3, 0.3, 0.4, 0.3, 0.4, 0.2, 0, 0, 0, 0, 0, 0, 0),
                mix,
                Faults.NONE,
                30_000,
                60_000);
    }

    /** Returns a configuration whose only faults are delayed and duplicated messages. */
    static RunConfig healthy(Scheduler chance, Mix mix) {
        IntentLog[] intents = IntentLog.values();
        List<Faults> versions = List.of(Faults.NONE, Faults.upgraded(), Faults.enlisting());
        return new RunConfig(
                chance.chance(0.75) ? 3 : 5,
                (int) chance.between(2, 4),
                1,
                12,
                intents[chance.below(intents.length)],
                new NetworkConfig(0, some(chance, 0.3), some(chance, 0.1), 1, chance.between(3, 250), true),
                new FaultRates(0, 0, 0, 0, 0, 0, 0, 0, chance.chance(0.5), chance.chance(0.5)),
                new Workload(0.3, 0.3, 0.4, 0.4, 0.3, 0.2, 0, 0, 0, 0, 0, 0, 0),
                mix,
                versions.get(chance.below(versions.size())),
                30_000,
                60_000);
    }

    boolean isHealthy() {
        return wire.healthy();
    }

    /** Returns the configuration for a golden trace: one transaction with two participants. */
    static RunConfig scenario(IntentLog intent, Mix mix) {
        return scenario(intent, mix, 60_000);
    }

    /** Returns the configuration for a golden trace with the given retention. */
    static RunConfig scenario(IntentLog intent, Mix mix, long retention) {
        return new RunConfig(
                3,
                2,
                1,
                1,
                intent,
                new NetworkConfig(0, 0, 0, 1, 3),
                new FaultRates(0, 0, 0, 0, 0, 0, 0, 0, false, false),
                new Workload(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0),
                mix,
                Faults.NONE,
                8_000,
                retention);
    }

    RunConfig with(Faults others) {
        return new RunConfig(
                nodes,
                participants,
                instances,
                transactions,
                intent,
                wire,
                trouble,
                workload,
                mix,
                others,
                timeout,
                retention);
    }

    private static double some(Scheduler chance, double most, boolean much) {
        return much ? most * chance.between(60, 100) / 100 : some(chance, most);
    }

    /** Returns 0 in a third of the runs, and otherwise a random rate up to {@code most}. */
    private static double some(Scheduler chance, double most) {
        return chance.chance(0.33) ? 0 : most * chance.between(5, 100) / 100;
    }
}
