package io.assent.protocol.state;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Gives the tests of other packages snapshots of a {@link GroupState}, and the changes that only mutants make. */
public final class GroupStates {

    private GroupStates() {}

    public static byte[] encode(GroupState state) {
        return GroupFixtures.snapshot(state);
    }

    public static GroupState decode(byte[] snapshot) {
        return GroupFixtures.restored(snapshot);
    }

    /** Counts the retained outcomes. */
    static long finishedCount(GroupState state) {
        long[] count = {0};
        state.facts().forEachOutcome((birth, outcome) -> count[0]++);
        return count[0];
    }

    /** Overwrites the fields by which a group rejects pages. */
    public static void setImportProgress(
            GroupState state, @Nullable SlotPart acquired, ClusterState.@Nullable Cursor cursor) {
        ClusterState old = state.cluster();
        state.restoreCluster(new ClusterState(
                old.catalog(), old.placed(), old.slots(), old.released(), acquired, cursor, old.homes()));
    }

    /** Deletes all other idempotency keys. */
    public static void retainKeys(GroupState state, Predicate<String> retained) {
        RetainedFacts facts = state.facts();
        InMemoryFacts copy = new InMemoryFacts();
        facts.forEachOutcome(copy::putOutcome);
        facts.forEachKey((key, begin) -> {
            if (retained.test(key)) {
                copy.putKey(key, begin);
            }
        });
        facts.clear();
        facts.forgetImported(state.cluster().homes());
        facts.forget(state.horizon());
        copy.forEachOutcome(facts::putOutcome);
        copy.forEachKey(facts::putKey);
    }
}
