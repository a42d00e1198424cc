package io.assent.protocol.state;

import static io.assent.protocol.state.GroupFixtures.A;
import static io.assent.protocol.state.GroupFixtures.abort;
import static io.assent.protocol.state.GroupFixtures.adopt;
import static io.assent.protocol.state.GroupFixtures.decide;
import static io.assent.protocol.state.GroupFixtures.enlist;
import static io.assent.protocol.state.GroupFixtures.enroll;
import static io.assent.protocol.state.GroupFixtures.enrollWithoutMembers;
import static io.assent.protocol.state.GroupFixtures.onePhase;
import static io.assent.protocol.state.GroupFixtures.open;
import static io.assent.protocol.state.GroupFixtures.selfEnlisted;
import static io.assent.protocol.state.GroupFixtures.upgraded;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ApplyResult.Known;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how the replicated state applies the record ENLIST. */
@Tag("L12")
class EnlistedRecordTest {

    private static final long BIRTH = 5;
    private static final TransactionId T = TestIds.born(BIRTH, 3);
    private static final Member FIRST = selfEnlisted("a", "ka");
    private static final Member SECOND = selfEnlisted("b", "kb");

    private final GroupState state = upgraded();

    /** Returns the transaction after the records, and asserts that their order and repetition do not matter. */
    private static OpenTransaction inAnyOrder(LogRecord one, LogRecord other) {
        OpenTransaction result = after(one, other);
        assertThat(List.of(after(other, one), after(one, other, one), after(other, one, other)))
                .containsOnly(result);
        return result;
    }

    private static OpenTransaction after(LogRecord... records) {
        GroupState state = upgraded();
        state.apply(List.of(records), BIRTH, BIRTH);
        return open(state, T);
    }

    @Test
    void opensAnAbsentTransactionWithItsDeadlineAndWithoutFrozenMembers() {
        assertThat(state.apply(enlist(T, FIRST), BIRTH)).isEqualTo(Known.APPLIED);

        assertThat(open(state, T))
                .isEqualTo(new OpenTransaction(
                        T,
                        OpenTransaction.Phase.ENROLLED,
                        BIRTH,
                        null,
                        List.of(FIRST),
                        1_000,
                        2_000,
                        0,
                        List.of(),
                        List.of()));
    }

    @Test
    void earlierRecordRemovesNoBranch_G3_G4() {
        assertThat(inAnyOrder(enlist(T, SECOND), enlist(T, SECOND, FIRST)).enlisted())
                .containsExactly(FIRST, SECOND);
        assertThat(inAnyOrder(enrollWithoutMembers(T), enlist(T, FIRST)).enlisted())
                .containsExactly(FIRST);
    }

    @Test
    void keepsTheTokenOfABranchThatFirstEnlistedWithoutOne_G4() {
        assertThat(inAnyOrder(enlist(T, selfEnlisted("a", null)), enlist(T, FIRST))
                        .enlisted())
                .containsExactly(FIRST);
    }

    @Test
    void frozenMembersReplaceTheEnlistedBranches_G4() {
        for (LogRecord freezing : List.of(enroll(T, A), onePhase(T))) {
            OpenTransaction frozen = inAnyOrder(enlist(T, FIRST), freezing);

            assertThat(frozen).isEqualTo(after(freezing));
            assertThat(frozen.enlisted()).isEmpty();
        }
    }

    @Test
    void doesNotChangeACommittedTransaction() {
        state.apply(decide(T, A), BIRTH);

        assertThat(state.apply(enlist(T, SECOND), BIRTH)).isEqualTo(Known.COMMITTED);
        assertThat(open(state, T)).isEqualTo(after(decide(T, A)));
    }

    @Test
    void appliesOnlyInTheTermOfTheOwner_G1() {
        assertThat(state.apply(enlist(T, FIRST), BIRTH + 1)).isEqualTo(Known.DEAD);
        assertThat(state.open()).isEmpty();

        TransactionId id = TestIds.born(BIRTH + 1, 0);
        state.apply(enlist(id, FIRST), BIRTH + 1);
        assertThat(state.apply(enlist(id, SECOND), BIRTH + 2)).isEqualTo(new ApplyResult.OwnedBy(BIRTH + 1));
        state.apply(adopt(id), BIRTH + 2);
        assertThat(open(state, id).enlisted()).containsExactly(FIRST);

        assertThat(state.apply(enlist(id, SECOND), BIRTH + 2)).isEqualTo(Known.APPLIED);
        assertThat(open(state, id).enlisted()).containsExactly(FIRST, SECOND);
    }

    @Test
    void doesNotReopenAnAbortedTransaction() {
        state.apply(abort(T), BIRTH);

        assertThat(state.apply(enlist(T, FIRST), BIRTH)).isEqualTo(Known.ABORTED);
        assertThat(state.open()).isEmpty();
    }

    @Test
    void doesNotOpenATransactionThatAcceptorsDecide_Q7() {
        state.apply(enlist(TestIds.born(BIRTH, 3, Protocol.PAXOS_COMMIT), FIRST), BIRTH);

        assertThat(state.open()).isEmpty();
    }
}
