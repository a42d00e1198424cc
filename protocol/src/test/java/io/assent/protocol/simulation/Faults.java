package io.assent.protocol.simulation;

/**
 * Faults that a seed may have besides those of its {@link Swarm}. They are drawn from a stream of their own: a seed
 * that draws none of them is the run that it would be if there were none.
 *
 * @param jumps how often the wall clock of a coordinator jumps
 * @param farthest how far at once, at most; forwards or backwards
 * @param drifting whether each process's monotonic clock runs at a rate of its own, half to twice as fast
 * @param torn whether what was written and not flushed survives the death of its writer in part, or wholly
 * @param wipe how often an acceptor loses its directory; at most one in a run
 * @param http what happens to business calls and their answers below the initiator
 * @param upgradeAt when the cluster version is raised, or {@link #NEVER}
 */
record Faults(double jumps, long farthest, boolean drifting, boolean torn, double wipe, Http http, long upgradeAt) {

    static final long NEVER = Long.MAX_VALUE;

    /** Clocks run alike, of what is not flushed whole records survive, or none, and nobody loses a directory. */
    static final Faults NONE = new Faults(0, 0, false, false, 0, Http.PLAIN, NEVER);

    private static final long STREAM = 0x46_61_75_6c_74_73L;
    private static final long HOUR = 3_600_000;

    /**
     * What stands between an initiator and the participants that it calls.
     *
     * @param gateways whether there are gateways whose configuration changes, so that services watch their paths
     * @param headless how often such a configuration drops the field that names branches
     * @param redirected how often an answer sends the caller elsewhere, and the HTTP client goes there by itself
     * @param repeated how often the HTTP client repeats a call by itself
     * @param indirect how often another service is called, which calls the participant
     */
    record Http(boolean gateways, double headless, double redirected, double repeated, double indirect) {

        static final Http PLAIN = new Http(false, 0, 0, 0, 0);

        private static Http of(Scheduler chance) {
            boolean gateways = chance.chance(0.25);
            double headless = chance.between(5, 60) / 100.0;
            boolean redirects = chance.chance(0.5);
            double redirected = chance.between(2, 15) / 100.0;
            boolean repeats = chance.chance(0.5);
            double repeated = chance.between(2, 15) / 100.0;
            double indirect = chance.chance(0.5) ? chance.between(10, 60) / 100.0 : 0;
            return gateways
                    ? new Http(true, headless, redirects ? redirected : 0, repeats ? repeated : 0, indirect)
                    : PLAIN;
        }
    }

    static Faults of(long seed, Swarm.Mix mix) {
        Scheduler chance = new Scheduler(seed ^ STREAM);
        boolean jumps = chance.chance(0.3);
        double often = chance.between(10, 100) / 100.0;
        long farthest = chance.chance(0.5) ? HOUR : chance.between(500, 10_000);
        boolean drifting = chance.chance(0.2);
        boolean torn = chance.chance(0.3);
        boolean wipes = chance.chance(0.4) && mix.paxos() > 0;
        double soon = chance.between(20, 100) / 100.0;
        Http http = Http.of(chance);
        boolean upgrades = chance.chance(0.6) && mix.paxos() > 0;
        long upgradeAt = chance.chance(0.5) ? 0 : chance.between(500, 5_000);
        return new Faults(
                jumps ? often : 0, farthest, drifting, torn, wipes ? soon : 0, http, upgrades ? upgradeAt : NEVER);
    }

    /** No faults, and a cluster version that is raised at the start. */
    static Faults upgraded() {
        return new Faults(0, 0, false, false, 0, Http.PLAIN, 0);
    }

    boolean upgrades() {
        return upgradeAt != NEVER;
    }
}
