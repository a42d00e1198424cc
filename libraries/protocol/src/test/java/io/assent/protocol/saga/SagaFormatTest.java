package io.assent.protocol.saga;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.state.Bytes;
import io.assent.protocol.state.GroupStateCodec;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.LogRecordCodec;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests the stored formats of sagas (cluster version 3) against a fixture with a log entry and a snapshot. Existing logs
 * and checkpoints contain these bytes, so changing them requires a new format.
 */
class SagaFormatTest {

    private static final Path FIXTURE = Path.of("src", "test", "resources", "saga-format.hex");
    private static final SagaId ID = SagaId.of(2, 7, 1_000, 9);
    private static final OperatorAction ACTION = new OperatorAction("anna", "Checked", 5_000);

    /** A saga with a row in every table, and a value in every optional field. */
    private static final Saga SAGA = new Saga(
            new Saga.Origin(ID, "ab".repeat(16), "http://c/lra-coordinator"),
            new Saga.Stamp(12, 3, SagaPhase.FAILED, 4_000),
            8,
            List.of(
                    new Scope(0, Scope.NONE, "trip", 1_000, 9_000, null),
                    new Scope(1, 0, "stay", 2_000, 3_000, new Scope.End(true, Scope.Cause.TIMEOUT, 3_001, false))),
            List.of(
                    new Participant(
                            1, 1, Links.of(Map.of(Relation.COMPENSATE, "http://a/undo")), "", 2_100, Progress.INITIAL),
                    new Participant(
                            3,
                            1,
                            Links.of(Stream.of(Relation.values())
                                    .collect(Collectors.toMap(
                                            relation -> relation, relation -> "http://b/" + relation))),
                            "data",
                            2_200,
                            new Progress(
                                    Progress.Result.FAILED_TO_COMPENSATE,
                                    Progress.Forget.OWED,
                                    SagaStatus.CLOSED,
                                    new Progress.Attempts(2, "error"),
                                    new Progress.Settlement(ACTION, true)))),
            ACTION);

    private static Bytes fixture(int line) throws IOException {
        return Bytes.parse(Files.readAllLines(FIXTURE).get(line));
    }

    @Test
    void logEntryEncodesToAndDecodesFromTheFixture() throws IOException {
        List<LogRecord> entry = List.of(SagaRows.change(null, SAGA), SagaRows.change(SAGA, null));

        assertThat(Bytes.of(LogRecordCodec.encode(entry))).isEqualTo(fixture(0));
        assertThat(LogRecordCodec.decode(fixture(0).toByteArray())).isEqualTo(entry);
    }

    @Test
    void snapshotDecodesFromTheFixture() throws IOException {
        SagaRows rows = new SagaRows(GroupStateCodec.read(
                        new DataInputStream(new ByteArrayInputStream(fixture(1).toByteArray())))
                .rows());

        assertThat(rows.find(ID)).isEqualTo(SAGA);
        assertThat(rows.count(SagaPhase.FAILED)).isOne();
        assertThat(rows.countHeld(9)).isOne();
        assertThat(rows.deadlines(8, 0, 10_000, 10)).containsExactly(new SagaRows.Deadline(9_000, ID));
        assertThat(rows.recipients(rows.nextHost(0).orElseThrow(), null, 10))
                .containsExactly(new SagaRows.Recipient(ID, 1));
    }

    @Test
    void deadlinesOfJoinsFollowTheRowOfTheFixture() {
        Saga limited = SAGA.with(SAGA.root().limitedTo(10_000));
        Bytes row = SagaCodec.encode(SAGA).concat(Bytes.parse("00000000000027107fffffffffffffff"));

        assertThat(SagaCodec.encode(limited)).isEqualTo(row);
        assertThat(SagaCodec.decode(ID, row)).isEqualTo(limited);
    }

    @Test
    void keyAndReasonFollowTheDeadlinesOfJoins() {
        Saga cancelled = SAGA.with(SAGA.root().withEnd(new Scope.End(true, Scope.Cause.CLIENT, 6_000, false)));
        Saga described =
                cancelled.withKey("A-1").withStatedReason(new CancelReason(CancelReason.Cause.EXCEPTION, "No"));
        Bytes earlierFormat = SagaCodec.encode(cancelled).concat(Bytes.parse("7fffffffffffffff".repeat(2)));
        Bytes row = earlierFormat.concat(Bytes.parse("0003412d310009455843455054494f4e00024e6f"));

        assertThat(SagaCodec.encode(described)).isEqualTo(row);
        assertThat(SagaCodec.decode(ID, row)).isEqualTo(described);
        assertThat(SagaCodec.decode(ID, earlierFormat)).isEqualTo(cancelled);
    }
}
