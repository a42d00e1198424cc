package io.assent.protocol.state;

import static io.assent.protocol.state.GroupFixtures.A;
import static io.assent.protocol.state.GroupFixtures.abort;
import static io.assent.protocol.state.GroupFixtures.adopt;
import static io.assent.protocol.state.GroupFixtures.assertFinished;
import static io.assent.protocol.state.GroupFixtures.decide;
import static io.assent.protocol.state.GroupFixtures.enrollWithKey;
import static io.assent.protocol.state.GroupFixtures.forget;
import static io.assent.protocol.state.GroupFixtures.founded;
import static io.assent.protocol.state.GroupFixtures.open;
import static io.assent.protocol.state.GroupStates.finishedCount;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.assent.protocol.Outcome;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.GroupState.KeyedBegin;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how the replicated state binds idempotency keys to transactions, and how keys hash to slots (D2). */
@Tag("G3")
@Tag("G5")
@Tag("L7")
@Tag("1.6")
@Tag("D2")
class IdempotencyKeyStateTest {

    private static final TransactionId T = TestIds.born(5, 0);
    private static final TransactionId LATER = TestIds.born(5, 1);

    private final GroupState state = founded();

    @Test
    void D2_hashesAKeyToItsSlotWithCrc16() {
        // The check value of CRC-16/XMODEM.
        assertThat(SlotRange.slotOf("123456789")).isEqualTo(0x31C3);
    }

    @Test
    void D2_slotOfAKeyIsTakenModulo16384() {
        // CRC-16/XMODEM is 0xaf96 for "foo", 0x7c87 for "a" and 0 for the empty string.
        assertThat(SlotRange.slotOf("foo")).isEqualTo(0xaf96 % 16_384);
        assertThat(SlotRange.slotOf("a")).isEqualTo(0x7c87 % 16_384);
        assertThat(SlotRange.slotOf("")).isZero();
    }

    @Test
    void D2_aSlotRangeContainsBothItsEnds() {
        SlotRange range = new SlotRange(5, 7);
        assertThat(range.contains(4)).isFalse();
        assertThat(range.contains(5)).isTrue();
        assertThat(range.contains(7)).isTrue();
        assertThat(range.contains(8)).isFalse();
    }

    @Test
    void D2_rejectsASlotRangeThatIsReversedOrOutOfBounds() {
        assertThatIllegalArgumentException().isThrownBy(() -> new SlotRange(-1, 5));
        assertThatIllegalArgumentException().isThrownBy(() -> new SlotRange(6, 5));
        assertThatIllegalArgumentException().isThrownBy(() -> new SlotRange(0, 16_384));
    }

    @Test
    void D2_beginWithAnUnusedKeyBindsTheKeyToTheTransaction() {
        assertThat(state.apply(enrollWithKey("k", "digest", T), 5)).isEqualTo(Known.APPLIED);
        assertThat(state.findByKey("k")).isEqualTo(new KeyedBegin(T, "digest"));
        assertThat(open(state, T).members()).isNull();
    }

    @Test
    void D2_beginWithAUsedKeyAbortsAndReturnsTheOriginalTransaction_L7() {
        state.apply(enrollWithKey("k", "digest", T), 5);
        assertThat(state.apply(enrollWithKey("k", "digest", LATER), 5)).isEqualTo(new ApplyResult.KeyOf(T, true));
        assertThat(state.apply(enrollWithKey("k", "other", LATER), 5)).isEqualTo(new ApplyResult.KeyOf(T, false));
        assertThat(state.findByKey("k")).isEqualTo(new KeyedBegin(T, "digest"));
        assertFinished(state, LATER, Outcome.ABORTED);
    }

    @Test
    void D2_beginWithAUsedKeyStaysAbortedWhenRepeatedAfterTheKeyExpires_L7() {
        state.apply(enrollWithKey("k", "digest", T), 5);
        state.apply(decide(T), 5);
        state.apply(enrollWithKey("k", "digest", LATER), 5);
        state.apply(forget(5, 0), 5);
        assertThat(state.findByKey("k")).isNull();

        assertThat(state.apply(enrollWithKey("k", "digest", LATER), 5)).isEqualTo(Known.ABORTED);
        assertThat(state.open()).isEmpty();
        assertThat(state.findByKey("k")).isNull();
        assertThat(state.apply(decide(LATER, A), 5)).isEqualTo(Known.ABORTED);
        assertThat(state.apply(adopt(LATER), 6)).isEqualTo(Known.ABORTED);
    }

    @Test
    void D2_beginWithAUsedKeyReturnsTheOriginalTransactionAgainWhenRepeatedInALaterTerm_G5() {
        state.apply(enrollWithKey("k", "digest", T), 5);
        state.apply(enrollWithKey("k", "digest", LATER), 5);
        assertThat(state.apply(enrollWithKey("k", "digest", LATER), 6)).isEqualTo(new ApplyResult.KeyOf(T, true));
        // A begin that first reaches the log in a later term is rejected without a key lookup.
        assertThat(state.apply(enrollWithKey("k", "digest", TestIds.born(5, 2)), 6))
                .isEqualTo(Known.DEAD);
    }

    @Test
    void D2_transactionBegunWithAUsedKeyStaysAbortedAcrossASnapshotUntilItExpires() {
        state.apply(enrollWithKey("k", "digest", T), 5);
        state.apply(enrollWithKey("k", "digest", LATER), 5);
        GroupState installed = GroupFixtures.restored(GroupFixtures.snapshot(state));
        assertFinished(installed, LATER, Outcome.ABORTED);
        assertThat(installed.apply(enrollWithKey("k", "digest", LATER), 5)).isEqualTo(new ApplyResult.KeyOf(T, true));
        installed.apply(abort(T), 5);
        assertThat(finishedCount(installed)).isEqualTo(2);
        installed.apply(forget(5, 1), 5);
        assertThat(finishedCount(installed)).isZero();
        assertThat(installed.apply(enrollWithKey("k", "digest", LATER), 5)).isEqualTo(Known.EXPIRED);
    }

    @Test
    void D2_beginOfAnAbortedTransactionDoesNotBindTheKey() {
        state.apply(abort(T), 5);
        assertThat(state.apply(enrollWithKey("k", "digest", T), 5)).isEqualTo(Known.ABORTED);
        assertThat(state.findByKey("k")).isNull();
    }

    @Test
    void D2_keyStaysBoundAfterItsTransactionAborts() {
        state.apply(enrollWithKey("k", "digest", T), 5);
        state.apply(abort(T), 5);
        assertThat(state.apply(enrollWithKey("k", "digest", LATER), 5)).isEqualTo(new ApplyResult.KeyOf(T, true));
    }

    @Test
    void D2_duplicateBeginRecordHasNoEffect_G3() {
        state.apply(enrollWithKey("k", "digest", T), 5);
        assertThat(state.apply(enrollWithKey("k", "digest", T), 5)).isEqualTo(Known.APPLIED);
        assertThat(state.findByKey("k")).isEqualTo(new KeyedBegin(T, "digest"));
    }

    @Test
    void D2_rejectsAKeyInAHashSlotThatTheGroupDoesNotOwn() {
        GroupState half = new GroupState(TestIds.GROUP);
        half.apply(GroupFixtures.founding(List.of(new SlotRange(0, 100), new SlotRange(0x31C3 + 1, 16_383))), 1);
        assertThat(half.apply(enrollWithKey("123456789", "", T), 5)).isEqualTo(Known.SLOT_ELSEWHERE);
        assertThat(half.findByKey("123456789")).isNull();
        assertFinished(half, T, Outcome.ABORTED);
        assertThat(half.apply(enrollWithKey("123456789", "", T), 5)).isEqualTo(Known.SLOT_ELSEWHERE);
    }

    @Test
    void D2_acceptsAKeyInAnySlotRangeThatTheGroupOwns() {
        GroupState half = new GroupState(TestIds.GROUP);
        half.apply(GroupFixtures.founding(List.of(new SlotRange(0, 100), new SlotRange(0x31C3, 0x31C3))), 1);
        assertThat(half.apply(enrollWithKey("123456789", "", T), 5)).isEqualTo(Known.APPLIED);
    }

    @Test
    void G1_beginLoggedAfterALeaderChangeDoesNotBindTheKey() {
        assertThat(state.apply(enrollWithKey("k", "digest", T), 6)).isEqualTo(Known.DEAD);
        assertThat(state.findByKey("k")).isNull();
    }

    @Test
    void D2_aKeyIsDroppedWhenItsTransactionExpires() {
        state.apply(enrollWithKey("k", "digest", T), 5);
        state.apply(enrollWithKey("l", "digest", LATER), 5);
        state.apply(decide(T), 5);
        state.apply(forget(5, 0), 5);
        assertThat(state.findByKey("k")).isNull();
        assertThat(state.findByKey("l")).isEqualTo(new KeyedBegin(LATER, "digest"));
        TransactionId again = TestIds.born(5, 2);
        assertThat(state.apply(enrollWithKey("k", "digest", again), 5)).isEqualTo(Known.APPLIED);
        assertThat(state.findByKey("k")).isEqualTo(new KeyedBegin(again, "digest"));
    }

    @Test
    void D2_keyStaysBoundAfterItsTransactionCommits() {
        state.apply(enrollWithKey("k", "digest", T), 5);
        state.apply(decide(T, A), 5);
        assertThat(state.findByKey("k")).isEqualTo(new KeyedBegin(T, "digest"));
    }
}
