package io.assent.protocol.simulation;

/**
 * The clock, disk and HTTP faults of a run, in addition to the other faults of its {@link RunConfig}. They use a
 * separate random stream, so choosing them does not change the seed's other random choices.
 *
 * @param jumps how often a coordinator's wall clock jumps
 * @param farthest the largest clock error, in either direction
 * @param drifting whether monotonic clocks run at between half and twice the normal rate
 * @param torn whether a crash can leave a partial write
 * @param wipe how often an acceptor loses its storage; at most once per run
 * @param http the faults of business calls
 * @param upgradeAt when the cluster version is raised, or {@link #NEVER}
 */
record Faults(double jumps, long farthest, boolean drifting, boolean torn, double wipe, Http http, long upgradeAt) {

    static final long NEVER = Long.MAX_VALUE;

    /** Disables all of these faults. */
    static final Faults NONE = new Faults(0, 0, false, false, 0, Http.PLAIN, NEVER);

    private static final long STREAM = 0x46_61_75_6c_74_73L;
    private static final long HOUR = 3_600_000;

    /**
     * The behavior of the HTTP infrastructure between an initiator and its participants.
     *
     * @param enlisting whether services enlist their branches (L9), which they always do behind gateways. Otherwise
     *     the initiator alone lists the branches, as in earlier releases. An enlistment would reject most of the commit
     *     requests that L2 and L8 must make harmless.
     * @param gateways whether calls pass through gateways whose configuration changes
     * @param headless the probability that a configuration drops the branch header
     * @param redirected the probability that the HTTP client follows a redirect
     * @param repeated the probability that the HTTP client retries a call
     * @param indirect the probability that a call passes through another service
     * @param misapplied the probability of each fault that applies headers to another call: a service copies them, a
     *     gateway diverts a successful call, or a cache replays a response
     */
    record Http(
            boolean enlisting,
            boolean gateways,
            double headless,
            double redirected,
            double repeated,
            double indirect,
            double misapplied) {

        static final Http PLAIN = new Http(false, false, 0, 0, 0, 0, 0);
        static final Http ENLISTING = new Http(true, false, 0, 0, 0, 0, 0);

        private static Http of(Scheduler chance) {
            boolean gateways = chance.chance(0.25);
            double headless = chance.between(5, 60) / 100.0;
            boolean redirects = chance.chance(0.5);
            double redirected = chance.between(2, 15) / 100.0;
            boolean repeats = chance.chance(0.5);
            double repeated = chance.between(2, 15) / 100.0;
            double indirect = chance.chance(0.5) ? chance.between(10, 60) / 100.0 : 0;
            // Half of the runs without redirects use that probability for these faults instead.
            double misapplied = !redirects && repeats ? 2 * redirected : 0;
            if (!gateways) {
                return chance.chance(0.3) ? ENLISTING : PLAIN;
            }
            return new Http(
                    true, true, headless, redirects ? redirected : 0, repeats ? repeated : 0, indirect, misapplied);
        }
    }

    static Faults of(long seed, RunConfig.Mix mix) {
        Scheduler chance = new Scheduler(seed ^ STREAM);
        boolean jumps = chance.chance(0.3);
        double often = chance.between(10, 100) / 100.0;
        long farthest = chance.chance(0.5) ? HOUR : chance.between(500, 10_000);
        boolean drifting = chance.chance(0.2);
        boolean torn = chance.chance(0.3);
        boolean wipes = chance.chance(0.4) && mix.paxos() > 0;
        double soon = chance.between(20, 100) / 100.0;
        Http http = Http.of(chance);
        boolean upgrades = chance.chance(0.75);
        long upgradeAt = chance.chance(0.5) ? 0 : chance.between(500, 5_000);
        return new Faults(
                jumps ? often : 0, farthest, drifting, torn, wipes ? soon : 0, http, upgrades ? upgradeAt : NEVER);
    }

    /** No faults, and a cluster version that is raised at the start. */
    static Faults upgraded() {
        return new Faults(0, 0, false, false, 0, Http.PLAIN, 0);
    }

    /** Like {@link #upgraded}, with services that enlist their branches. */
    static Faults enlisting() {
        return new Faults(0, 0, false, false, 0, Http.ENLISTING, 0);
    }

    boolean upgrades() {
        return upgradeAt != NEVER;
    }
}
