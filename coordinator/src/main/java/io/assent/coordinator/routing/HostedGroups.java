package io.assent.coordinator.routing;

import io.assent.coordinator.leader.Group;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The groups of which this node holds a replica. Immutable. */
public final class HostedGroups {

    private final SortedMap<Integer, Group> byNumber = new TreeMap<>();

    /** These groups; their numbers differ. */
    public HostedGroups(List<? extends Group> groups) {
        groups.forEach(group -> byNumber.put(group.number(), group));
    }

    /** The groups, by number. */
    public Collection<Group> all() {
        return Collections.unmodifiableCollection(byNumber.values());
    }

    /** The group with this number, or nothing when this node holds no replica of it. */
    public Optional<Group> group(int number) {
        return Optional.ofNullable(byNumber.get(number));
    }

    /** The same, unless the replica is empty: then it knows nothing, not even which incarnation is ours. */
    public Optional<Group> founded(int number) {
        return group(number).filter(group -> group.state().founded() != null);
    }

    /**
     * The horizons as they are written on the wire, one for each incarnation that has forgotten something: every id of
     * that incarnation that sorts at or below it is forgotten.
     */
    public List<String> horizons() {
        return byNumber.values().stream()
                .flatMap(group -> Stream.ofNullable(horizon(group.state())))
                .toList();
    }

    private static @Nullable String horizon(GroupState state) {
        LogRecord.Founded founded = state.founded();
        Horizon horizon = state.horizon();
        if (founded == null || horizon.equals(Horizon.NONE)) {
            return null;
        }
        return TransactionId.upperBound(
                new TransactionId.Birth(state.group(), founded.incarnation(), horizon.term(), horizon.sequence()));
    }
}
