package io.assent.protocol.deadlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Compares {@link WaitGraph} with a naive fixed-point computation on seeded random graphs. */
class WaitGraphTest {

    private static final List<TransactionId> IDS =
            IntStream.range(0, 8).mapToObj(i -> TestIds.born(1, i)).toList();

    @Test
    void everyVictimIsInACycleAndNoTransactionStaysBlocked() {
        Set<Integer> victimCounts = new TreeSet<>();
        for (int seed = 0; seed < 1_000; seed++) {
            List<Wait> waits = randomWaits(new SplittableRandom(seed));
            List<TransactionId> aborted = new ArrayList<>(IDS.subList(0, seed % 2));
            List<Deadlock> deadlocks = WaitGraph.find(waits, aborted);
            for (Deadlock deadlock : deadlocks) {
                List<Wait> cycle = deadlock.cycle();
                for (int i = 0; i < cycle.size(); i++) {
                    TransactionId next = cycle.get((i + 1) % cycle.size()).transaction();
                    assertThat(cycle.get(i).blockers()).as("seed %d", seed).contains(next);
                    assertThat(ending(waits, aborted)).as("seed %d", seed).doesNotContain(next);
                }
                aborted.add(deadlock.victim());
            }
            assertThat(ending(waits, aborted)).as("seed %d", seed).hasSameSizeAs(IDS);
            victimCounts.add(deadlocks.size());
        }
        assertThat(victimCounts).contains(0, 1, 2, 3);
    }

    private static List<Wait> randomWaits(SplittableRandom random) {
        List<Wait> waits = new ArrayList<>();
        for (int left = random.nextInt(20); left > 0; left--) {
            TransactionId waiter = IDS.get(random.nextInt(IDS.size()));
            List<TransactionId> blockers = IDS.stream()
                    .filter(id -> !id.equals(waiter) && random.nextInt(4) == 0)
                    .toList();
            ObservedWait.Resource resource =
                    random.nextBoolean() ? ObservedWait.Resource.LOCK : ObservedWait.Resource.CONNECTION;
            waits.add(new Wait(waiter, "bank", resource, blockers, random.nextInt(5), 0, 1));
        }
        return waits;
    }

    /** Returns the transactions that end without a further victim. */
    private static Set<TransactionId> ending(List<Wait> waits, List<TransactionId> aborted) {
        Set<TransactionId> ended = new TreeSet<>(aborted);
        for (int before = -1; before < ended.size(); ) {
            before = ended.size();
            for (TransactionId id : IDS) {
                if (waits.stream().allMatch(wait -> !wait.transaction().equals(id) || isOver(wait, ended))) {
                    ended.add(id);
                }
            }
        }
        return ended;
    }

    private static boolean isOver(Wait wait, Set<TransactionId> ended) {
        return ended.containsAll(wait.blockers())
                || (wait.resource() == ObservedWait.Resource.CONNECTION
                        && !Collections.disjoint(ended, wait.blockers()));
    }
}
