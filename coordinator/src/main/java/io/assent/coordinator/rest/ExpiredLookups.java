package io.assent.coordinator.rest;

import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.wire.IdSyntax;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Component;

/**
 * Remembers the branches for which this node has recently answered a lookup with {@code EXPIRED}. A participant repeats
 * its lookup for as long as the branch is prepared, and the coordinators have no other trace of such a branch. This
 * class is thread-safe.
 */
@Component
public final class ExpiredLookups {

    /** Spans two of a participant's longest intervals between lookups, which default to 30 seconds plus a quarter. */
    public static final Duration RETENTION = Duration.ofSeconds(90);

    /** Further branches are ignored until there is room. */
    static final int MAX_BRANCHES = 1_000;

    /** The end of a made-up ID, with which a participant asks only for the horizon of a group. */
    private static final String PROBE_SUFFIX = "0".repeat(12);

    private final LongSupplier clock;

    /** Ordered by the time of the latest lookup. */
    private final LinkedHashMap<Branch, Seen> branches = new LinkedHashMap<>();

    /**
     * The lookups of one branch. Nodes send them to each other as JSON.
     *
     * @param ageMillis the time since the latest lookup
     */
    public record Lookups(String participant, String transaction, long count, long ageMillis) {}

    private record Branch(String participant, String transaction) {}

    private record Seen(long count, long at) {}

    @Autowired
    ExpiredLookups(SteadyClock clock) {
        this(clock::millis);
    }

    ExpiredLookups(LongSupplier clock) {
        this.clock = clock;
    }

    /** Records the expired outcomes of a response, unless the caller has only asked about another's branch. */
    void record(Caller caller, List<LookupAnswer.Item> outcomes) {
        for (LookupAnswer.Item item : outcomes) {
            if (item.outcome().equals("EXPIRED")
                    && !item.transaction().endsWith(PROBE_SUFFIX)
                    && caller.speaksFor(item.branch())
                    && IdSyntax.isValid(item.branch())) {
                count(new Branch(item.branch(), item.transaction()));
            }
        }
    }

    private synchronized void count(Branch branch) {
        long now = clock.getAsLong();
        expire(now);
        Seen earlier = branches.remove(branch);
        if (branches.size() < MAX_BRANCHES) {
            branches.put(branch, new Seen(earlier == null ? 1 : earlier.count() + 1, now));
        }
    }

    /** Returns the branches that were looked up within the retention. */
    public synchronized List<Lookups> list() {
        long now = clock.getAsLong();
        expire(now);
        return branches.entrySet().stream()
                .map(entry -> new Lookups(
                        entry.getKey().participant(),
                        entry.getKey().transaction(),
                        entry.getValue().count(),
                        now - entry.getValue().at()))
                .toList();
    }

    private void expire(long now) {
        Map.Entry<Branch, Seen> oldest = branches.firstEntry();
        while (oldest != null && now - oldest.getValue().at() >= RETENTION.toMillis()) {
            branches.remove(oldest.getKey());
            oldest = branches.firstEntry();
        }
    }
}
