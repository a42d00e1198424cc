package io.assent.protocol.deadlock;

import static io.assent.protocol.deadlock.ObservedWait.Resource.CONNECTION;
import static io.assent.protocol.deadlock.ObservedWait.Resource.LOCK;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which reports lead to which victims. A transaction with a higher number is younger, and each report advances
 * the time by a millisecond.
 */
class WaitTableTest {

    private final WaitTable table = new WaitTable();
    private final List<TransactionId> victims = new ArrayList<>();
    private long now;

    private static TransactionId id(int number) {
        return TestIds.born(1, number);
    }

    private static ObservedWait waiting(int waiter, ObservedWait.Resource resource, int... blockers) {
        return new ObservedWait(
                id(waiter),
                null,
                1_000_000 - 100L * waiter,
                resource,
                Arrays.stream(blockers).mapToObj(WaitTableTest::id).toList(),
                List.of());
    }

    private WaitTable.Result report(String participant, ObservedWait... branches) {
        return reportFrom(participant, "first", branches);
    }

    private WaitTable.Result reportFrom(String participant, String instance, ObservedWait... branches) {
        WaitTable.Result result =
                table.report(participant, instance, List.of(branches), ++now).orElseThrow();
        result.detected().forEach(deadlock -> victims.add(deadlock.victim()));
        return result;
    }

    /** Reports each wait from a participant of its own, often enough to confirm it. */
    private void confirm(ObservedWait... waits) {
        for (int i = 0; i < 3 * waits.length; i++) {
            report("bank-" + i % waits.length, waits[i % waits.length]);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 1_000})
    void theYoungestOfACycleIsItsOnlyVictim(int length) {
        ObservedWait[] chain = IntStream.range(1, length)
                .mapToObj(i -> waiting(i, LOCK, i + 1))
                .toArray(ObservedWait[]::new);
        for (int round = 0; round < 3; round++) {
            assertThat(report("a".repeat(64), chain).toAbort()).isEmpty();
            report("b", waiting(length, LOCK, 1));
        }

        assertThat(victims).containsExactly(id(length));
        Deadlock repeated = report("b", waiting(length, LOCK, 1)).toAbort().getFirst();
        assertThat(repeated.cycle()).hasSize(length);
        assertThat(repeated.describe())
                .startsWith(id(length) + " waits at b for a lock of "
                        + id(1).toString().substring(0, 29))
                .hasSizeLessThan(800);
    }

    @Test
    void comparesAgesAtTheSameInstant() {
        for (int round = 0; round < 2; round++) {
            report("b", waiting(2, LOCK, 1));
            now += 140;
            report("a", waiting(1, LOCK, 2));
        }

        assertThat(victims).containsExactly(id(1));
    }

    @Test
    void sparesYoungerTransactionsThatWaitBehindACycle() {
        confirm(waiting(4, LOCK, 3), waiting(3, LOCK, 1), waiting(1, LOCK, 2), waiting(2, LOCK, 1));

        assertThat(victims).containsExactly(id(2));
    }

    @Test
    void aLongWaitWithoutACycleHasNoVictim() {
        for (; now < 100_000; now += 1_000) {
            report("a", waiting(1, LOCK, 2), waiting(2, LOCK, 3));
        }

        assertThat(victims).isEmpty();
    }

    @Test
    void aCycleHasNoVictimUntilEveryWaitIsReportedAgain() {
        confirm(waiting(1, LOCK, 2));
        report("b", waiting(2, LOCK, 1));
        report("b", waiting(2, LOCK, 1));
        assertThat(victims).isEmpty();

        report("bank-0", waiting(1, LOCK, 2));
        assertThat(victims).containsExactly(id(2));
    }

    @Test
    void anExpiredReportNeedsANewConfirmation() {
        report("a", waiting(1, LOCK, 2), waiting(2, LOCK, 1));
        assertThat(table.waits(now + WaitTable.EXPIRY_MILLIS)).hasSize(2);
        now += WaitTable.EXPIRY_MILLIS;
        report("a", waiting(1, LOCK, 2), waiting(2, LOCK, 1));

        assertThat(victims).isEmpty();
        assertThat(table.waits(now + WaitTable.EXPIRY_MILLIS + 1)).isEmpty();
    }

    @Test
    void anEmptyReportRemovesOnlyTheWaitsOfItsInstance() {
        report("a", waiting(1, LOCK, 3));
        reportFrom("a", "second", waiting(2, LOCK, 3));
        report("a");

        assertThat(table.waits(now)).map(Wait::transaction).containsExactly(id(2));
    }

    @ParameterizedTest
    @CsvSource({"a, 1", "other, 0"})
    void resolvesASessionOnlyAmongTheInstancesOfItsParticipant(String holder, int expectedVictims) {
        for (int round = 0; round < 3; round++) {
            report("a", new ObservedWait(id(1), "7", 0, LOCK, List.of(), List.of("8")));
            reportFrom(holder, "second", new ObservedWait(id(2), "8", 0, null, List.of(), List.of()));
            report("b", waiting(2, LOCK, 1));
        }

        assertThat(victims).hasSize(expectedVictims);
    }

    @ParameterizedTest
    @CsvSource({"LOCK, 1", "CONNECTION, 0"})
    void oneRunnableHolderEndsOnlyAWaitForAConnection(ObservedWait.Resource resource, int expectedVictims) {
        confirm(waiting(1, resource, 2, 3), waiting(2, LOCK, 1));

        assertThat(victims).hasSize(expectedVictims);
    }

    @Test
    void anUnclaimedSessionCountsAsARunnableHolder() {
        confirm(new ObservedWait(id(1), null, 0, CONNECTION, List.of(id(2)), List.of("8")), waiting(2, LOCK, 1));

        assertThat(victims).isEmpty();
    }

    @Test
    void twoFullPoolsHaveOneVictim() {
        confirm(
                waiting(1, CONNECTION, 3, 4),
                waiting(2, CONNECTION, 3, 4),
                waiting(3, CONNECTION, 1, 2),
                waiting(4, CONNECTION, 1, 2));

        assertThat(victims).hasSize(1);
    }

    @Test
    void aWaitForAConnectionNeedsTheConfirmationOfEveryHolder() {
        report("c", waiting(3, LOCK, 1));
        confirm(waiting(1, CONNECTION, 2, 3), waiting(2, LOCK, 1));
        assertThat(victims).isEmpty();

        report("c", waiting(3, LOCK, 1));
        assertThat(victims).hasSize(1);
    }

    @Test
    void sparesACycleThatGetsAConnectionWhenAnotherDeadlockEnds() {
        confirm(waiting(1, CONNECTION, 2, 3), waiting(2, LOCK, 1), waiting(3, CONNECTION, 4), waiting(4, LOCK, 3));

        assertThat(victims).containsExactly(id(4));
    }

    @Test
    void aFullTableRejectsAdditionalBranchesUntilAReportExpires() {
        List<String> sessions = IntStream.range(1, WaitTable.MAX_SIZE)
                .mapToObj(Integer::toString)
                .toList();
        ObservedWait large = new ObservedWait(id(1), null, 0, null, List.of(), sessions);
        List<ObservedWait> more = List.of(waiting(2, LOCK));
        report("a", large);
        report("a", large);

        assertThat(table.report("b", "first", more, now)).isEmpty();
        assertThat(table.report("b", "first", more, now + WaitTable.EXPIRY_MILLIS + 1))
                .isPresent();
    }
}
