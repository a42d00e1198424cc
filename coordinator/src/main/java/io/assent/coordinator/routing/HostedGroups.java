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
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The groups of which this node hosts a replica. Any thread may read them. */
public final class HostedGroups {

    private final SortedMap<Integer, Group> byNumber = new ConcurrentSkipListMap<>();

    /** Creates an instance for the given groups, whose numbers must be distinct. */
    public HostedGroups(List<? extends Group> groups) {
        groups.forEach(this::add);
    }

    public void add(Group group) {
        byNumber.put(group.number(), group);
    }

    /** Removes a group and returns it, or returns empty if this node hosts no replica of it. */
    public Optional<Group> remove(int number) {
        return Optional.ofNullable(byNumber.remove(number));
    }

    /** Returns the groups, sorted by number. */
    public Collection<Group> all() {
        return Collections.unmodifiableCollection(byNumber.values());
    }

    /** Returns the group with the given number, or empty if this node hosts no replica of it. */
    public Optional<Group> group(int number) {
        return Optional.ofNullable(byNumber.get(number));
    }

    /**
     * Returns the group only if its local replica is initialized. An empty replica does not even know the group's
     * incarnation.
     */
    public Optional<Group> founded(int number) {
        return group(number).filter(group -> group.state().founded() != null);
    }

    /**
     * Returns the retention horizons in wire format, one for each incarnation that has discarded outcomes. The outcome
     * of every ID of that incarnation that sorts at or below the horizon has been discarded.
     */
    public List<String> horizons() {
        return byNumber.values().stream()
                .flatMap(group -> Stream.ofNullable(horizon(group.state())))
                .toList();
    }

    /** Returns the horizon of one group, or null if it has none or this node does not host it. */
    public @Nullable String horizonOf(int number) {
        return group(number).map(group -> horizon(group.state())).orElse(null);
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
