package io.assent.protocol.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.TestIds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the deadline that a new leader uses for an unfinished transaction when its clock differs from the previous
 * leader's (section 1.9 of the rules).
 */
@Tag("1.9")
class OpenTransactionTest {

    private static final long BEGUN = 5_000_000;
    private static final long TIMEOUT = 30_000;

    private static OpenTransaction begun(long createdAt, long deadline) {
        return OpenTransaction.begin(TestIds.born(5, 0), 5, createdAt, deadline);
    }

    @Test
    void keepsTheDeadlineIfTheNewLeadersClockAgrees() {
        assertThat(begun(BEGUN, BEGUN + TIMEOUT).deadlineAt(BEGUN + 1)).isEqualTo(BEGUN + TIMEOUT);
    }

    @Test
    void capsTheDeadlineAtOneTimeoutFromNowIfTheNewLeadersClockIsBehind() {
        long behind = BEGUN - 3_600_000;
        assertThat(begun(BEGUN, BEGUN + TIMEOUT).deadlineAt(behind)).isEqualTo(behind + TIMEOUT);
    }

    @Test
    void deadlineHasPassedIfTheNewLeadersClockIsFarAhead() {
        long ahead = BEGUN + 3_600_000;
        assertThat(begun(BEGUN, BEGUN + TIMEOUT).deadlineAt(ahead)).isLessThan(ahead);
    }

    @Test
    void usesTheStoredDeadlineIfTheBeginTimeIsUnknown() {
        assertThat(begun(0, BEGUN).deadlineAt(BEGUN - 1_000)).isEqualTo(BEGUN);
    }

    @Test
    void timesOutImmediatelyIfNoDeadlineIsStored() {
        assertThat(begun(0, 0).deadlineAt(BEGUN)).isEqualTo(BEGUN);
    }
}
