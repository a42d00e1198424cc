package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests up to which index the log is purged after a snapshot. */
class LogPurgePolicyTest {

    private static final long NONE = -1;
    private static final long NO_TRANSFER = Long.MAX_VALUE;
    private static final long FOLLOWER_DOWN = 0;
    private static final long SECOND = 1_000_000_000L;
    private static final long FOUR_GB = 4_000_000_000L;

    private final LogPurgePolicy purge = new LogPurgePolicy();

    @Test
    void entriesCoveredByASmallSnapshotArePurgedOnceWithoutWaitingForAStoppedFollower() {
        assertThat(purge.advance(100, 1_000_000, FOLLOWER_DOWN, NO_TRANSFER, 0)).isEqualTo(100);
        assertThat(purge.advance(100, 1_000_000, FOLLOWER_DOWN, NO_TRANSFER, SECOND))
                .isEqualTo(NONE);
    }

    @Test
    void theLogBehindALargeSnapshotIsKeptForTheDurationOfATransfer() {
        assertThat(purge.advance(100, FOUR_GB, FOLLOWER_DOWN, NO_TRANSFER, 0)).isEqualTo(NONE);
        assertThat(purge.advance(200, FOUR_GB, FOLLOWER_DOWN, NO_TRANSFER, 99 * SECOND))
                .isEqualTo(NONE);
        assertThat(purge.advance(300, FOUR_GB, FOLLOWER_DOWN, NO_TRANSFER, 100 * SECOND))
                .isEqualTo(100);
        assertThat(purge.advance(300, FOUR_GB, FOLLOWER_DOWN, NO_TRANSFER, 101 * SECOND))
                .isEqualTo(NONE);
        assertThat(purge.advance(400, FOUR_GB, FOLLOWER_DOWN, NO_TRANSFER, 201 * SECOND))
                .isEqualTo(300);
    }

    @Test
    void entriesThatEveryMemberHasArePurgedAtOnce() {
        assertThat(purge.advance(100, FOUR_GB, 150, NO_TRANSFER, 0)).isEqualTo(100);
        assertThat(purge.advance(200, FOUR_GB, 150, NO_TRANSFER, 50 * SECOND)).isEqualTo(149);
        assertThat(purge.advance(300, FOUR_GB, 150, NO_TRANSFER, 149 * SECOND)).isEqualTo(NONE);
        assertThat(purge.advance(300, FOUR_GB, 350, NO_TRANSFER, 149 * SECOND)).isEqualTo(300);
    }

    @Test
    void entriesNeededAfterASnapshotTransferAreKeptUntilTheTransferEnds() {
        assertThat(purge.advance(200, 1, FOLLOWER_DOWN, 100, 0)).isEqualTo(99);
        assertThat(purge.advance(300, 1, FOLLOWER_DOWN, 100, 1)).isEqualTo(NONE);
        assertThat(purge.advance(300, 1, FOLLOWER_DOWN, NO_TRANSFER, 2)).isEqualTo(200);
        assertThat(purge.advance(300, 1, FOLLOWER_DOWN, NO_TRANSFER, 3)).isEqualTo(300);
    }
}
