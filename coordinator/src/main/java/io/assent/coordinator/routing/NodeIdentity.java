package io.assent.coordinator.routing;

import io.assent.coordinator.leader.PeerProbes;
import io.assent.protocol.AcceptorId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/acceptor}, which identifies a node's acceptors.
 *
 * @param node the node id
 * @param groups the groups that the node hosts
 * @param probes the results of the node's probes by target
 */
public record NodeIdentity(
        @Nullable String node,
        @Nullable List<Group> groups,
        @Nullable Map<String, PeerProbes.Result> probes) {

    /**
     * The node's acceptor for one group.
     *
     * @param group the group number
     * @param replica the member id of the node's replica; defaults to the node id if absent
     * @param incarnation the incarnation of the storage, as 16 hexadecimal digits, or null until it is open
     * @param holders the ids of all replicas that are known to have held data of the group
     * @param known the acceptor id of each replica, from the latest list in the node's log that includes the replica
     * @param lowDisk true if the replica is low on disk space, otherwise null
     */
    public record Group(
            @Nullable Integer group,
            @Nullable String replica,
            @Nullable String incarnation,
            @Nullable List<String> holders,
            @Nullable List<Known> known,
            @Nullable Boolean lowDisk) {}

    /** An acceptor as recorded in the log: a replica id and a storage incarnation of 16 hexadecimal digits. */
    public record Known(@Nullable String replica, @Nullable String incarnation) {
        public static Known of(AcceptorId id) {
            return new Known(id.replica(), id.incarnationText());
        }

        private Optional<AcceptorId> id() {
            try {
                return replica == null || incarnation == null
                        ? Optional.empty()
                        : Optional.of(AcceptorId.of(replica, incarnation));
            } catch (IllegalArgumentException e) {
                return Optional.empty();
            }
        }
    }

    /** Returns the node's acceptor for a group, or an empty result if it has none open. */
    public Optional<AcceptorId> acceptorOf(int group) {
        return entriesOf(group)
                .findFirst()
                .flatMap(
                        entry -> new Known(entry.replica() == null ? node : entry.replica(), entry.incarnation()).id());
    }

    /** Returns the acceptor id that the node's log records for a replica, if any. */
    public Optional<AcceptorId> known(int group, String replica) {
        return entriesOf(group)
                .flatMap(entry -> stream(entry.known()))
                .filter(known -> replica.equals(known.replica()))
                .flatMap(known -> known.id().stream())
                .findFirst();
    }

    /** Returns the replicas that have held data according to the node's log, by group. */
    public Map<Integer, List<String>> holders() {
        Map<Integer, List<String>> holders = new HashMap<>();
        stream(groups).forEach(entry -> {
            if (entry.group() != null && entry.holders() != null) {
                holders.put(entry.group(), entry.holders());
            }
        });
        return holders;
    }

    /** Returns whether the node is low on disk space. */
    boolean hasLowDisk() {
        return stream(groups).anyMatch(entry -> Objects.equals(entry.lowDisk(), true));
    }

    private Stream<Group> entriesOf(int group) {
        return stream(groups).filter(entry -> Objects.equals(entry.group(), group));
    }

    private static <T> Stream<T> stream(@Nullable List<T> list) {
        return list == null ? Stream.empty() : list.stream();
    }
}
