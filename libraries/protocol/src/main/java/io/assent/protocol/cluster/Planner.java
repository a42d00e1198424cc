package io.assent.protocol.cluster;

import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.Catalog.SlotMove;
import io.assent.protocol.state.ClusterNode.State;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.GroupPlacement.Change;
import io.assent.protocol.state.SlotRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Derives the next step towards the catalog's target. It runs at the leader of group 0 and has no state of its own, so
 * a new leader continues where the previous one stopped.
 */
public final class Planner {

    private Planner() {}

    /** Returns the catalog that records the completed steps and orders new ones, or empty if there are none. */
    public static Optional<Catalog> next(Catalog catalog, Survey survey) {
        if (!survey.confirms(catalog)) {
            return Optional.empty();
        }
        Catalog next = planSlots(planReplicas(catalog, survey), survey);
        for (String lost : catalog.nodesIn(State.LOST)) {
            if (next.groupsOn(lost).isEmpty()) {
                next = next.withoutNode(lost);
            }
        }
        return next.equals(catalog) ? Optional.empty() : Optional.of(next.withNextEpoch());
    }

    /** Returns whether the cluster has reached its target. */
    public static boolean isSettled(Catalog catalog) {
        return catalog.groups().stream().allMatch(GroupPlacement::isSettled)
                && catalog.nodesIn(State.LOST).isEmpty()
                && slotsToMove(catalog) == 0;
    }

    // Replicas

    private static Catalog planReplicas(Catalog catalog, Survey survey) {
        // A node receives one replica at a time, which bounds the snapshot traffic and its need for disk space.
        Set<String> receiving = new TreeSet<>();
        // It also gives up one at a time. Otherwise all of its groups would change their leaders at the same moment.
        Set<String> leaving = new TreeSet<>();
        for (GroupPlacement group : catalog.groups()) {
            Change change = group.change();
            if (change != null && change.adds()) {
                receiving.add(change.node());
            }
            if (change != null || group.nodes().size() > group.target().size()) {
                leaving.addAll(leavers(catalog, group));
            }
        }
        List<GroupPlacement> groups = new ArrayList<>(catalog.groups());
        for (int number = 0; number < groups.size(); number++) {
            GroupPlacement group = groups.get(number);
            GroupReport report = survey.group(number).filter(GroupReport::ready).orElse(null);
            Change change = group.change();
            if (report == null || (change != null && report.changed() != change.epoch())) {
                continue;
            }
            if (change != null || group.founding()) {
                // The next change waits for a later catalog, so that a node never leaves and returns unnoticed.
                groups.set(number, new GroupPlacement(group.nodesAfterChange(), group.target(), null, false));
                continue;
            }
            List<String> leavers = leavers(catalog, group);
            Predicate<String> mayReceive = node ->
                    Collections.disjoint(leaving, leavers) && hasRoom(survey, node, report) && receiving.add(node);
            Change next = nextChange(catalog, group, mayReceive).orElse(null);
            if (next != null) {
                groups.set(number, group.withChange(next));
                leaving.addAll(leavers);
            }
        }
        return catalog.withGroups(groups);
    }

    /** Returns the nodes that will give up their replica of a group. A lost node delays no repair. */
    private static List<String> leavers(Catalog catalog, GroupPlacement group) {
        return without(without(group.hosts(), group.target()), catalog.nodesIn(State.LOST));
    }

    /** Removes a lost replica first, because it counts towards the quorum. Otherwise adds before it removes (E1). */
    private static Optional<Change> nextChange(Catalog catalog, GroupPlacement group, Predicate<String> mayReceive) {
        long epoch = catalog.epoch() + 1;
        List<String> surplus = without(group.nodes(), group.target());
        List<String> missing = without(group.target(), group.nodes());
        Optional<String> leaving = surplus.stream()
                .filter(catalog.nodesIn(State.LOST)::contains)
                .findFirst()
                .or(() -> surplus.stream().findFirst().filter(any -> surplus.size() > missing.size()));
        return leaving.map(node -> new Change(epoch, node, false))
                .or(() -> missing.stream().filter(mayReceive).findFirst().map(node -> new Change(epoch, node, true)));
    }

    private static List<String> without(List<String> all, List<String> excluded) {
        return all.stream().filter(node -> !excluded.contains(node)).toList();
    }

    private static boolean hasRoom(Survey survey, String node, GroupReport group) {
        return survey.node(node).filter(report -> report.room() > group.bytes()).isPresent();
    }

    /** Returns the number of additions and removals of replicas that are in progress or still to come. */
    public static int replicaChangesLeft(Catalog catalog) {
        return catalog.groups().stream()
                .mapToInt(group -> (group.change() == null ? 0 : 1)
                        + without(group.nodesAfterChange(), group.target()).size()
                        + without(group.target(), group.nodesAfterChange()).size())
                .sum();
    }

    // Slots

    private static Catalog planSlots(Catalog catalog, Survey survey) {
        SlotMove move = catalog.move();
        if (move == null) {
            boolean idle = catalog.groups().stream().allMatch(GroupPlacement::isSettled);
            return idle ? catalog.withSlots(catalog.slots(), nextMove(catalog)) : catalog;
        }
        return survey.group(move.source())
                        .filter(source -> source.exported() == move.epoch())
                        .isPresent()
                ? catalog.withSlots(catalog.slots().assign(move.slots(), move.target()), null)
                : catalog;
    }

    /** Moves slots from the first group with more than its share to the first one with less. */
    private static @Nullable SlotMove nextMove(Catalog catalog) {
        int[] surplus = surplusSlots(catalog);
        int source = IntStream.range(0, surplus.length)
                .filter(group -> surplus[group] > 0)
                .findFirst()
                .orElse(-1);
        int target = IntStream.range(0, surplus.length)
                .filter(group -> surplus[group] < 0)
                .findFirst()
                .orElse(-1);
        if (source < 0 || target < 0) {
            return null;
        }
        SlotRange last = catalog.slots().slotsOf(source).getLast();
        int count = Math.min(last.size(), Math.min(surplus[source], -surplus[target]));
        return new SlotMove(catalog.epoch() + 1, new SlotRange(last.to() - count + 1, last.to()), source, target);
    }

    /**
     * Returns each group's slots minus its share. Shares differ by at most one slot, and the larger ones go first to
     * groups that already have that many.
     */
    private static int[] surplusSlots(Catalog catalog) {
        int groups = catalog.groups().size();
        int[] surplus = catalog.slots().counts(groups);
        Arrays.setAll(surplus, group -> surplus[group] - SlotRange.SLOTS / groups);
        int[] larger = IntStream.concat(
                        IntStream.range(0, groups).filter(group -> surplus[group] > 0),
                        IntStream.range(0, groups).filter(group -> surplus[group] <= 0))
                .limit(SlotRange.SLOTS % groups)
                .toArray();
        for (int group : larger) {
            surplus[group]--;
        }
        return surplus;
    }

    /** Returns the number of slots that are moving or still have to move. */
    public static int slotsToMove(Catalog catalog) {
        int planned = Arrays.stream(surplusSlots(catalog))
                .filter(count -> count < 0)
                .map(count -> -count)
                .sum();
        SlotMove move = catalog.move();
        return Math.max(planned, move == null ? 0 : move.slots().size());
    }

    // Leaders

    /**
     * Returns a group and the node that should take over its leadership, if that makes the numbers of led groups more
     * even.
     *
     * @param mayMove whether the leader of a group may change now
     */
    public static Optional<Map.Entry<Integer, String>> nextLeader(
            Catalog catalog, Survey survey, IntPredicate mayMove) {
        if (!isSettled(catalog)
                || !survey.confirms(catalog)
                || survey.leaders().size() < catalog.groups().size()) {
            return Optional.empty();
        }
        Map<String, Integer> led = new TreeMap<>();
        survey.leaders().values().forEach(node -> led.merge(node, 1, Integer::sum));
        Map.Entry<Integer, String> best = null;
        int bestGap = 1;
        for (Map.Entry<Integer, String> leader : survey.leaders().entrySet()) {
            for (String node : catalog.groups().get(leader.getKey()).nodes()) {
                int gap = led.getOrDefault(leader.getValue(), 0) - led.getOrDefault(node, 0);
                boolean hasRoom =
                        survey.node(node).filter(report -> report.room() > 0).isPresent();
                if (gap > bestGap && hasRoom && mayMove.test(leader.getKey())) {
                    best = Map.entry(leader.getKey(), node);
                    bestGap = gap;
                }
            }
        }
        return Optional.ofNullable(best);
    }

    // Progress

    /** Returns a clause that explains what the cluster is waiting for, if it has not reached its target. */
    public static Optional<String> obstacle(Catalog catalog, Survey survey) {
        if (isSettled(catalog)) {
            return Optional.empty();
        }
        if (!survey.silent(catalog).isEmpty()) {
            return Optional.of("the nodes " + survey.silent(catalog) + " do not respond");
        }
        if (!survey.confirms(catalog)) {
            return Optional.of("the nodes " + survey.unconfirmed(catalog) + " have not applied the latest change");
        }
        return IntStream.range(0, catalog.groups().size())
                .mapToObj(number -> obstacleOf(catalog, number, survey).map(text -> "group " + number + " " + text))
                .flatMap(Optional::stream)
                .findFirst();
    }

    private static Optional<String> obstacleOf(Catalog catalog, int number, Survey survey) {
        GroupReport report = survey.group(number).orElse(null);
        if (report == null || !report.ready()) {
            return Optional.of(report == null ? "has no leader" : "is being initialized");
        }
        GroupPlacement group = catalog.groups().get(number);
        return Optional.ofNullable(report.obstacle())
                .or(() -> without(group.target(), group.hosts()).stream()
                        .filter(node -> !hasRoom(survey, node, report))
                        .findFirst()
                        .map(node -> "needs " + report.bytes() + " bytes of free disk space above the reserve on node "
                                + node));
    }
}
