package io.assent.protocol.state;

import io.assent.protocol.TransactionId;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The horizons of the groups from whose transactions a group has imported idempotency keys. An imported key expires
 * with the horizon of its transaction's home group, not with that of the group that stores it (E8).
 *
 * @param byGroup the horizons by group number; never contains the importing group itself
 */
public record HomeHorizons(SortedMap<Integer, Horizon> byGroup) {

    public static final HomeHorizons NONE = new HomeHorizons(new TreeMap<>());

    public HomeHorizons {
        byGroup = Collections.unmodifiableSortedMap(new TreeMap<>(byGroup));
    }

    /** Returns whether the key of a transaction has expired in a group with the given horizon of its own. */
    public boolean hasExpired(TransactionId id, Horizon own) {
        return (byGroup.isEmpty() ? own : byGroup.getOrDefault(id.group(), own)).covers(id);
    }

    /** Returns these horizons, advanced to the given ones. Groups that are not listed yet are ignored. */
    public HomeHorizons advancedTo(Map<Integer, Horizon> others) {
        SortedMap<Integer, Horizon> next = new TreeMap<>(byGroup);
        next.replaceAll((group, known) -> Horizon.max(known, others.getOrDefault(group, known)));
        return new HomeHorizons(next);
    }

    HomeHorizons including(Collection<Integer> groups) {
        SortedMap<Integer, Horizon> next = new TreeMap<>(byGroup);
        groups.forEach(group -> next.putIfAbsent(group, Horizon.NONE));
        return new HomeHorizons(next);
    }
}
