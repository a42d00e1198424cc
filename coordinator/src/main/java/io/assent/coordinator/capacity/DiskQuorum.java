package io.assent.coordinator.capacity;

import io.assent.coordinator.leader.Log;
import java.util.List;
import java.util.Set;

/** Decides whether a group has the disk space for new transactions: on its leader, and on a majority of its members. */
final class DiskQuorum {

    private DiskQuorum() {}

    /**
     * Returns the sorted nodes whose low disk space stops new transactions, or an empty list if the group has room. A member
     * that does not respond cannot store anything, so it does not count towards the majority.
     *
     * @param replicas the group's replicas as its leader sees them
     * @param low the nodes that are low on disk space
     */
    static List<String> blockers(List<Log.Replica> replicas, Set<String> low) {
        List<Log.Replica> members =
                replicas.stream().filter(replica -> replica.id() != null).toList();
        List<Log.Replica> lowMembers =
                members.stream().filter(member -> low.contains(member.node())).toList();
        long withRoom = members.stream()
                .filter(member -> member.role() != Log.Role.UNKNOWN && !low.contains(member.node()))
                .count();
        boolean leaderIsLow = lowMembers.stream().anyMatch(member -> member.role() == Log.Role.LEADER);
        return leaderIsLow || withRoom <= members.size() / 2
                ? lowMembers.stream().map(Log.Replica::node).sorted().toList()
                : List.of();
    }
}
