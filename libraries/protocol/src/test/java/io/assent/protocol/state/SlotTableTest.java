package io.assent.protocol.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the table that assigns the hash slots of idempotency keys to Raft groups. */
class SlotTableTest {

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 7, 100, 1_000, 1_024})
    void initialSlotAssignmentMatchesEarlierReleases(int groups) {
        int[] released = IntStream.range(0, SlotRange.SLOTS)
                .map(slot -> ((slot + 1) * groups - 1) / SlotRange.SLOTS)
                .toArray();

        assertThat(owners(SlotTable.even(groups))).isEqualTo(released);
    }

    private static int[] owners(SlotTable table) {
        return IntStream.range(0, SlotRange.SLOTS).map(table::ownerOf).toArray();
    }

    @Test
    void behavesLikeAnArrayOfOwnersUnderRandomAssignments() {
        SplittableRandom random = new SplittableRandom(1);
        SlotTable table = SlotTable.even(1);
        int[] expected = new int[SlotRange.SLOTS];
        for (int step = 0; step < 50; step++) {
            int from = random.nextInt(SlotRange.SLOTS);
            int to = Math.min(SlotRange.SLOTS - 1, from + random.nextInt(2_000));
            int group = random.nextInt(4);

            table = table.assign(new SlotRange(from, to), group);

            Arrays.fill(expected, from, to + 1, group);
            long count = Arrays.stream(expected).filter(owner -> owner == group).count();
            assertThat(Arrays.mismatch(owners(table), expected)).isEqualTo(-1);
            assertThat(table.counts(4)[group]).isEqualTo(count);
            assertThat(table.slotsOf(group).stream().mapToInt(SlotRange::size).sum())
                    .isEqualTo(count);
        }
    }

    @Test
    void adjacentRangesOfOneGroupAreJoined() {
        SlotRange slots = new SlotRange(10, 20);

        assertThat(SlotTable.even(2).assign(slots, 1).assign(slots, 0).ranges()).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"11, 16383, slot 10 has no owner", "9, 16383, slot 9 has two owners", "10, 99, slot 100 has no owner"})
    void rejectsASlotWithNoOwnerOrTwoOwners(int from, int to, String message) {
        List<SlotTable.Range> ranges =
                List.of(new SlotTable.Range(new SlotRange(from, to), 1), new SlotTable.Range(new SlotRange(0, 9), 0));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> new SlotTable(ranges))
                .withMessage(message);
    }
}
