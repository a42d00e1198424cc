package io.assent.demo;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.Server;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The transactions that a kill has interrupted, as the surviving servers report them.
 *
 * @param undecided transactions that are prepared or scripted, and whose outcome no survivor knows
 * @param undelivered decided transactions with a branch that has not acknowledged the outcome
 * @param prepared transactions that are prepared at a surviving bank
 */
record InFlight(int undecided, int undelivered, int prepared) {

    /**
     * Queries the survivors. Call this immediately after the kill, because they recover within seconds.
     *
     * @param scripted the transactions that the demo itself has open
     */
    static InFlight atSurvivors(ClusterClient client, LocalCluster cluster, Collection<String> scripted) {
        List<Server> coordinators =
                cluster.coordinators().stream().filter(Server::isAlive).toList();
        Set<String> prepared = client.inDoubt(cluster.availableBanks());
        Set<String> known = new TreeSet<>(prepared);
        known.addAll(scripted);
        int decided = (int) known.stream()
                .filter(id -> client.outcome(coordinators, id, "local").isPresent())
                .count();
        // Only the leader knows about the branches of a dead bank.
        int unacknowledged = client.unacknowledgedBranches(coordinators);
        return new InFlight(known.size() - decided, Math.max(decided, unacknowledged), prepared.size());
    }

    boolean isEmpty() {
        return undecided == 0 && undelivered == 0 && prepared == 0;
    }

    @Override
    public String toString() {
        return "In flight: " + undecided + " undecided, " + undelivered + " decided but not delivered, " + prepared
                + " prepared at a bank.";
    }
}
