package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.raft.CommitWatch.Followers;
import io.assent.coordinator.raft.CommitWatch.Remedy;
import io.assent.coordinator.raft.CommitWatch.Sample;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Feeds the watch with twelve seconds of samples, under an election timeout of one second. */
class CommitWatchTest {

    private static final int SAMPLES = 120;

    private final CommitWatch watch = new CommitWatch();

    private List<Remedy> remedies(LongFunction<Sample> own, LongFunction<Followers> followers) {
        return LongStream.range(0, SAMPLES)
                .mapToObj(n -> watch.sample(own.apply(n), followers.apply(n), 1_000))
                .filter(remedy -> remedy != Remedy.NONE)
                .toList();
    }

    private static Followers matched(Long... indexes) {
        return new Followers(List.of(indexes), 0);
    }

    @Test
    void idleGroupIsNotStalled() {
        assertThat(remedies(n -> new Sample(7, 7, 7, 3), n -> matched(7L, 2L))).isEmpty();
        assertThat(watch.isStalled()).isFalse();
    }

    @Test
    void groupThatCommitsBehindItsLogIsNotStalled() {
        assertThat(remedies(n -> new Sample(n + 8, n, n, n), n -> matched(n + 8, n + 8)))
                .isEmpty();
        assertThat(watch.isStalled()).isFalse();
    }

    @Test
    void leaderWhoseEntryIsNeverAcknowledgedStepsDown() {
        assertThat(remedies(n -> new Sample(8, 8, 7, 0), n -> matched(7L, -1L))).containsExactly(Remedy.STEP_DOWN);
        assertThat(watch.isStalled()).isTrue();
    }

    @Test
    void leaderThatRejectsEveryBatchStepsDown() {
        assertThat(remedies(n -> new Sample(7, 7, 7, n), n -> matched(7L, 7L))).containsExactly(Remedy.STEP_DOWN);
        assertThat(watch.isStalled()).isTrue();
    }

    @Test
    void leaderTransfersIfAMajorityHasWhatItsOwnDiskLacks() {
        assertThat(remedies(n -> new Sample(9, 7, 7, 0), n -> matched(9L, 9L))).startsWith(Remedy.TRANSFER_LEADERSHIP);
    }

    @Test
    void leaderDoesNotTransferIfTheOthersCouldNotCommitWithoutIt() {
        assertThat(remedies(n -> new Sample(9, 7, 7, 0), n -> matched(9L, 9L, 7L, 7L)))
                .containsExactly(Remedy.STEP_DOWN);
    }

    @Test
    void leaderWaitsForANeededFollowerThatReceivesEntries() {
        assertThat(remedies(n -> new Sample(900, 900, 800, 0), n -> matched(n, -1L)))
                .isEmpty();
        assertThat(watch.isStalled()).isTrue();
    }

    @Test
    void leaderWaitsForANeededFollowerThatReceivesASnapshot() {
        assertThat(remedies(n -> new Sample(900, 900, 800, 0), n -> new Followers(List.of(-1L, -1L), n)))
                .isEmpty();
        assertThat(watch.isStalled()).isTrue();
    }

    @Test
    void progressOfAMinorityDoesNotKeepALeader() {
        assertThat(remedies(n -> new Sample(n + 8, n + 8, 7, n), n -> matched(n + 8, 7L, 7L, 7L)))
                .containsExactly(Remedy.STEP_DOWN);
    }

    @Test
    void followerOrOnlyReplicaOnlyReportsAStallUntilTheNextCommit() {
        assertThat(remedies(n -> new Sample(9, 7, 7, 0), n -> Followers.NONE)).isEmpty();
        assertThat(watch.isStalled()).isTrue();

        watch.sample(new Sample(9, 8, 8, 0), Followers.NONE, 1_000);

        assertThat(watch.isStalled()).isFalse();
    }
}
