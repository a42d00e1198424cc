package io.assent.protocol.state;

import static io.assent.protocol.state.GroupFixtures.A;
import static io.assent.protocol.state.GroupFixtures.B;
import static io.assent.protocol.state.GroupFixtures.READER;
import static io.assent.protocol.state.GroupFixtures.abort;
import static io.assent.protocol.state.GroupFixtures.acknowledged;
import static io.assent.protocol.state.GroupFixtures.adopt;
import static io.assent.protocol.state.GroupFixtures.decide;
import static io.assent.protocol.state.GroupFixtures.enroll;
import static io.assent.protocol.state.GroupFixtures.enrollWithKey;
import static io.assent.protocol.state.GroupFixtures.enrollWithoutMembers;
import static io.assent.protocol.state.GroupFixtures.forget;
import static io.assent.protocol.state.GroupFixtures.founded;
import static io.assent.protocol.state.GroupFixtures.heuristic;
import static io.assent.protocol.state.GroupFixtures.onePhase;
import static io.assent.protocol.state.GroupFixtures.resolved;
import static io.assent.protocol.state.GroupFixtures.restored;
import static io.assent.protocol.state.GroupFixtures.snapshot;
import static io.assent.protocol.state.GroupStates.finishedCount;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.assent.protocol.Outcome;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ApplyResult.Known;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the encoding and decoding of snapshots of a group's replicated state. */
@Tag("G2")
class GroupStateCodecTest {

    private static TransactionId t(long sequence) {
        return TestIds.born(5, sequence);
    }

    /** Returns a state with transactions in every phase, an idempotency key, acceptor lists and a horizon. */
    private static GroupState full() {
        GroupState state = founded();
        for (LogRecord record : new LogRecord[] {
            decide(t(0)),
            forget(5, 0),
            enroll(t(1), A, B),
            enrollWithoutMembers(t(2)),
            enrollWithKey("k", "digest", t(3)),
            onePhase(t(4)),
            decide(t(5), A, B, READER),
            acknowledged(t(5), "b"),
            heuristic(t(6), "a"),
            decide(t(7), A, B),
            heuristic(t(7), "b"),
            heuristic(t(7), "a"),
            resolved(t(7), "b"),
            abort(t(8)),
            decide(t(9), READER),
            decide(t(10), A),
            acknowledged(t(10), "a"),
            GroupFixtures.acceptors(1, 2, 3),
            decide(t(5_000), READER)
        }) {
            state.apply(record, 5);
        }
        state.apply(adopt(t(1)), 6);
        state.apply(GroupFixtures.acceptors(1, 2, 4), 6);
        state.apply(new LogRecord.Holders(List.of("n3", "n1")), 6);
        state.apply(new LogRecord.Holders(List.of("n1", "n2")), 6);
        state.advance(7);
        return state;
    }

    @Test
    void snapshotRoundTripPreservesAllReadableState() {
        GroupState state = full();
        GroupState copy = restored(snapshot(state));
        for (long sequence = 0; sequence < 5_002; sequence++) {
            assertThat(copy.read(t(sequence))).as("%d", sequence).isEqualTo(state.read(t(sequence)));
        }
        assertThat(copy.open()).containsExactlyElementsOf(state.open());
        assertThat(copy.lastTerm()).isEqualTo(7);
        assertThat(copy.horizon()).isEqualTo(new Horizon(5, 0));
        assertThat(copy.acceptors().all()).isEqualTo(state.acceptors().all()).hasSize(2);
        assertThat(copy.holders()).isEqualTo(state.holders()).containsExactly("n1", "n2", "n3");
        assertThat(copy.marks()).isEqualTo(state.marks()).isNotEmpty();
        assertThat(copy.founded()).isEqualTo(state.founded());
        assertThat(copy.incarnationKey()).isEqualTo(TestIds.KEY);
        assertThat(finishedCount(copy)).isEqualTo(finishedCount(state)).isEqualTo(4);
        assertThat(copy.findByKey("k")).isEqualTo(new GroupState.KeyedBegin(t(3), "digest"));
        assertThat(copy.group()).isEqualTo(TestIds.GROUP);
    }

    @Test
    void readsTheThreeFormatsOfClusterVersion0() throws IOException {
        List<byte[]> fixtures = Files.readAllLines(Path.of("src/test/resources/version-0-formats.hex")).stream()
                .map(HexFormat.of()::parseHex)
                .toList();
        byte[] second = fixtures.getFirst();
        byte[] first = Arrays.copyOf(second, second.length - Integer.BYTES);
        first[0] = 1;
        GroupState state = founded();
        assertThat(snapshot(restored(first))).isEqualTo(snapshot(state));
        assertThat(snapshot(restored(second))).isEqualTo(snapshot(state));

        LogRecord.Founded earlier = state.founded();
        state.restoreAs(new LogRecord.Founded(
                earlier.incarnation() + 1, earlier.key(), earlier.incarnation(), earlier.slots()));

        assertThat(snapshot(restored(fixtures.getLast()))).isEqualTo(snapshot(state));
    }

    @Test
    void reEncodingADecodedSnapshotProducesTheSameBytes() {
        byte[] once = snapshot(full());
        assertThat(snapshot(restored(once))).isEqualTo(once);
    }

    @Test
    void expiredTransactionsDoNotAffectTheSnapshotBytes() {
        GroupState straight = founded();
        GroupState detour = founded();
        detour.apply(decide(t(0), GroupFixtures.member("x", READER.vote())), 5);
        detour.apply(decide(t(1), READER), 5);
        straight.apply(decide(t(1), READER), 5);
        for (GroupState state : List.of(straight, detour)) {
            state.apply(forget(5, 0), 5);
            state.apply(decide(t(3)), 5);
            state.apply(decide(t(2), READER), 5);
        }
        assertThat(snapshot(detour)).isEqualTo(snapshot(straight));
    }

    @Test
    void restoredStateAppliesFurtherRecordsLikeTheOriginal() {
        GroupState state = full();
        GroupState copy = restored(snapshot(state));
        List<LogRecord> more = new ArrayList<>(List.of(
                enrollWithKey("k", "digest", t(20)),
                acknowledged(t(5), "a"),
                abort(t(1)),
                resolved(t(6), "a"),
                resolved(t(7), "a"),
                abort(t(2)),
                abort(t(3)),
                GroupFixtures.onePhaseResult(t(4), Outcome.ABORTED),
                forget(5, 9),
                enrollWithKey("k", "other", TestIds.born(7, 0))));
        for (LogRecord record : more) {
            assertThat(copy.apply(record, 7)).as("%s", record).isEqualTo(state.apply(record, 7));
        }
        assertThat(copy.apply(enrollWithKey("k", "other", TestIds.born(7, 0)), 7))
                .isEqualTo(Known.APPLIED);
        assertThat(snapshot(copy)).isEqualTo(snapshot(state));
    }

    @Test
    void uninitializedStateSurvivesASnapshotRoundTrip() {
        GroupState copy = restored(snapshot(new GroupState(65_535)));
        assertThat(copy.group()).isEqualTo(65_535);
        assertThat(copy.founded()).isNull();
        assertThat(copy.lastTerm()).isZero();
        copy.apply(GroupFixtures.founding(TestIds.INCARNATION, 0), 1);
        assertThat(copy.founded()).isNotNull();
    }

    @Test
    void rejectsATruncatedSnapshot() {
        byte[] whole = snapshot(full());
        for (int length = 0; length < whole.length; length++) {
            byte[] cut = Arrays.copyOf(whole, length);
            assertThatException().as("%d of %d bytes", length, whole.length).isThrownBy(() -> restored(cut));
        }
    }

    @Test
    void rejectsAnUnknownFormatAsWrittenByANewerVersion() {
        byte[] bytes = snapshot(founded());
        bytes[0] = 99;
        assertThatIllegalArgumentException().isThrownBy(() -> restored(bytes)).withMessageContaining("newer version");
    }
}
