package io.assent.protocol.state;

import static io.assent.protocol.state.GroupFixtures.A;
import static io.assent.protocol.state.GroupFixtures.B;
import static io.assent.protocol.state.GroupFixtures.acknowledged;
import static io.assent.protocol.state.GroupFixtures.decide;
import static io.assent.protocol.state.GroupFixtures.founded;
import static io.assent.protocol.state.GroupStates.finishedCount;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.FullTierTest;
import io.assent.protocol.Outcome;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the compact in-memory store for the outcomes and members of finished transactions. */
@Tag("1.4")
class FinishedTransactionsTest {

    private static final List<MemberVote> MEMBERS = List.of(new MemberVote("a", Vote.YES));

    private final FinishedTransactions finished = new FinishedTransactions();

    @Test
    void findsAStoredOutcomeByTermAndSequenceNumber() {
        long[] numbers = {0, 1, 1_023, 1_024, 1_025, Integer.MAX_VALUE, Integer.MAX_VALUE + 1L, 0xffff_ffffL};
        for (long term : numbers) {
            for (long sequence : numbers) {
                List<MemberVote> own = List.of(new MemberVote(term + "." + sequence, Vote.YES));
                finished.put(new Horizon(term, sequence), Outcome.COMMITTED, own);
            }
        }
        for (long term : numbers) {
            for (long sequence : numbers) {
                assertThat(finished.get(Horizon.of(TestIds.born(term, sequence))))
                        .isEqualTo(new TransactionStatus.Finished(
                                Outcome.COMMITTED, List.of(new MemberVote(term + "." + sequence, Vote.YES))));
            }
        }
        assertThat(finished.size()).isEqualTo(64);
        assertThat(finished.get(Horizon.of(TestIds.born(2, 0)))).isNull();
        assertThat(finished.get(Horizon.of(TestIds.born(0, 2)))).isNull();
    }

    @Test
    void secondPutDoesNotOverwriteAStoredOutcome() {
        finished.put(new Horizon(1, 1), Outcome.COMMITTED, MEMBERS);
        finished.put(new Horizon(1, 1), Outcome.ABORTED, List.of());
        assertThat(finished.get(Horizon.of(TestIds.born(1, 1))))
                .isEqualTo(new TransactionStatus.Finished(Outcome.COMMITTED, MEMBERS));
        assertThat(finished.size()).isEqualTo(1);
    }

    @Test
    void behavesLikeASortedMapUnderRandomInsertsAndExpiry() {
        for (long seed = 0; seed < 50; seed++) {
            Random random = new Random(seed);
            FinishedTransactions tested = new FinishedTransactions();
            TreeMap<Horizon, TransactionStatus.Finished> model = new TreeMap<>();
            for (int i = 0; i < 500; i++) {
                Horizon birth = new Horizon(random.nextInt(3), random.nextInt(4_000));
                if (random.nextInt(40) == 0) {
                    tested.forget(birth);
                    model.headMap(birth, true).clear();
                } else {
                    Outcome outcome = random.nextBoolean() ? Outcome.COMMITTED : Outcome.ABORTED;
                    List<MemberVote> members = List.of(new MemberVote("p" + random.nextInt(5), Vote.YES));
                    tested.put(birth, outcome, members);
                    model.putIfAbsent(birth, new TransactionStatus.Finished(outcome, members));
                }
            }
            List<Horizon> visited = new ArrayList<>();
            tested.forEach((birth, stored) -> {
                visited.add(birth);
                assertThat(stored).isEqualTo(model.get(birth));
            });
            assertThat(visited).as("seed %d", seed).containsExactlyElementsOf(model.keySet());
            assertThat(tested.size()).isEqualTo(model.size());
            assertThat(tested.memberLists())
                    .containsExactlyInAnyOrderElementsOf(model.values().stream()
                            .map(TransactionStatus.Finished::members)
                            .distinct()
                            .toList());
        }
    }

    @Test
    void dropsMemberListsThatOnlyExpiredTransactionsUsed() {
        for (int i = 0; i < 100; i++) {
            finished.put(new Horizon(1, i), Outcome.COMMITTED, List.of(new MemberVote("p" + i, Vote.YES)));
        }
        finished.forget(new Horizon(1, 97));
        assertThat(finished.memberLists())
                .containsExactly(List.of(new MemberVote("p98", Vote.YES)), List.of(new MemberVote("p99", Vote.YES)));
    }

    @Test
    void memberListIdsWrapAroundWithoutCollisions() {
        FinishedTransactions late = new FinishedTransactions(FinishedTransactions.MAX_LISTS - 3);
        for (int i = 0; i < 2_000; i++) {
            late.put(new Horizon(1, i), Outcome.COMMITTED, List.of(new MemberVote("p" + i, Vote.YES)));
            if (i == 1_000) {
                late.forget(new Horizon(1, 1));
            }
        }
        for (int i = 2; i < 2_000; i++) {
            assertThat(late.get(Horizon.of(TestIds.born(1, i))))
                    .isEqualTo(new TransactionStatus.Finished(
                            Outcome.COMMITTED, List.of(new MemberVote("p" + i, Vote.YES))));
        }
    }

    @Test
    @FullTierTest
    void N8_finishedTransactionUsesAboutFourBytesOfHeap() {
        int count = 1_000_000;
        GroupState state = founded();
        finishMany(state, 0, 1_000);
        long before = usedHeap();
        TransactionId last = finishMany(state, 1_000, count);
        long perTransaction = (usedHeap() - before) / (count / 1_000);
        assertThat(finishedCount(state)).isEqualTo(count + 1_000L);
        GroupFixtures.assertFinished(
                state, last, Outcome.COMMITTED, new MemberVote("a", Vote.YES), new MemberVote("b", Vote.YES));
        assertThat(perTransaction).as("thousandths of a byte").isBetween(3_000L, 8_000L);
    }

    @Test
    void snapshotPreservesOutcomesThatSpanSeveralBlocks() throws IOException {
        GroupState state = founded();
        finishMany(state, 0, 10_000);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        GroupStateCodec.write(state, new DataOutputStream(bytes));

        GroupState read = GroupStateCodec.read(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));

        for (int i = 0; i <= 10_000; i++) {
            assertThat(read.read(TestIds.born(1, i))).isEqualTo(state.read(TestIds.born(1, i)));
        }
    }

    private static TransactionId finishMany(GroupState state, int first, int count) {
        TransactionId id = TestIds.born(1, first);
        for (int i = 0; i < count; i++) {
            id = TestIds.born(1, first + i);
            state.apply(decide(id, A, B), 1);
            state.apply(acknowledged(id, "a", "b"), 1);
        }
        return id;
    }

    /** Returns the used heap in bytes. Takes the lowest of several measurements, because garbage can only add to it. */
    private static long usedHeap() {
        Runtime runtime = Runtime.getRuntime();
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 5; i++) {
            System.gc();
            least = Math.min(least, runtime.totalMemory() - runtime.freeMemory());
        }
        return least;
    }
}
