package io.assent.protocol.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the stored formats of enlisted branches (cluster version 4) against a fixture with a log entry and a snapshot.
 * Existing logs and checkpoints contain these bytes, so changing them requires a new format.
 */
class EnlistmentFormatTest {

    private static final Path FIXTURE = Path.of("src", "test", "resources", "enlistment-format.hex");
    private static final TransactionId ACTIVE = TestIds.born(1, 2);
    private static final TransactionId PREPARING = TestIds.born(1, 3);
    private static final List<Member> BRANCHES = List.of(
            new Member("a", "http://a", "http://f", List.of(Protocol.TWO_PHASE), true, "t", 0, null),
            GroupFixtures.selfEnlisted("b", null));
    private static final LogRecord RECORD = new LogRecord.Enlisted(ACTIVE, BRANCHES, 1_000, 31_000);

    private static Bytes fixture(int line) throws IOException {
        return Bytes.parse(Files.readAllLines(FIXTURE).get(line));
    }

    private static GroupState stateAt(int version) {
        GroupState state = GroupFixtures.founded();
        state.apply(List.of(new LogRecord.Version(version), GroupFixtures.enroll(PREPARING, GroupFixtures.A)), 1, 1);
        return state;
    }

    @Test
    void logEntryEncodesToAndDecodesFromTheFixture() throws IOException {
        assertThat(Bytes.of(LogRecordCodec.encode(List.of(RECORD)))).isEqualTo(fixture(0));
        assertThat(LogRecordCodec.decode(fixture(0).toByteArray())).containsExactly(RECORD);
    }

    @Test
    void snapshotEncodesToAndDecodesFromTheFixture() throws IOException {
        GroupState state = stateAt(ClusterVersion.MINIMUM);
        state.apply(RECORD, 1);
        assertThat(Bytes.of(GroupFixtures.snapshot(state))).isEqualTo(fixture(1));

        GroupState restored = GroupFixtures.restored(fixture(1).toByteArray());

        assertThat(restored.version()).isEqualTo(ClusterVersion.MINIMUM);
        assertThat(restored.open()).containsExactlyElementsOf(state.open());
        assertThat(GroupFixtures.open(restored, ACTIVE).enlisted()).isEqualTo(BRANCHES);
    }

    /** The third line of the fixture was written by a release that supports only version 3. */
    @Test
    void readsASnapshotOfVersion3() throws IOException {
        GroupState state = stateAt(3);

        assertThat(GroupFixtures.restored(fixture(2).toByteArray()).open()).containsExactlyElementsOf(state.open());
    }

    @Test
    void expectedBranchSurvivesAReplayAndASnapshot() throws IOException {
        List<Member> branches = List.of(BRANCHES.getFirst().asExpected(), BRANCHES.getLast());
        assertThat(Bytes.of(LogRecordCodec.encode(List.of(new LogRecord.Enlisted(ACTIVE, branches, 1_000, 31_000)))))
                .isEqualTo(fixture(3));

        GroupState replayed = stateAt(ClusterVersion.MINIMUM);
        replayed.apply(LogRecordCodec.decode(fixture(3).toByteArray()).getFirst(), 1);

        assertThat(Bytes.of(GroupFixtures.snapshot(replayed))).isEqualTo(fixture(4));
        assertThat(GroupFixtures.open(GroupFixtures.restored(fixture(4).toByteArray()), ACTIVE)
                        .enlisted())
                .isEqualTo(branches)
                .first()
                .matches(Member::onlyExpected);
    }
}
