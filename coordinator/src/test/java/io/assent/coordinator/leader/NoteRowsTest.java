package io.assent.coordinator.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.NoteRows.Stored;
import io.assent.coordinator.leader.Transaction.Branch;
import io.assent.coordinator.leader.Transaction.BranchState;
import io.assent.protocol.AbortReason;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.state.Bytes;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.HeuristicOutcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.core.io.ClassPathResource;

/** Tests that the stored rows of a note, which the fixture has as hexadecimal keys and values, stay readable. */
class NoteRowsTest {

    private static final Stored NOTE = new Stored(
            3,
            new TransactionNote(
                    TransactionId.parse("0009bh3vt1to2eod0000008000000f26tgvvmasm"),
                    new Transaction.Description("transfer", null, Map.of("reference", "Miete für März")),
                    1_769_860_800_123L,
                    1_769_860_830_123L,
                    List.of(new HeuristicOutcome("bank-a", HeuristicKind.COMMIT, true)),
                    List.of(new Transaction.Resolution(
                            "bank-a", Outcome.ABORTED, "berta", "anna", "Reversed", 1_769_860_900_000L)),
                    new TransactionNote.Abort(
                            AbortReason.ofBranch(AbortReason.Code.VOTE_NO, "stock", "Sold out"),
                            1_769_860_801_000L,
                            List.of(
                                    new Branch(
                                            "bank-a",
                                            "http://a/b",
                                            "http://a2/b",
                                            BranchState.ABORTED,
                                            Vote.YES,
                                            0,
                                            null),
                                    new Branch("bank-b", "http://b/b", null, BranchState.WORKING, null, 0, null)))));

    private final GroupState state = new GroupState(0);

    private void assertHasTheNote() {
        NoteRows rows = new NoteRows(state.rows());
        assertThat(rows.find(NOTE.note().id())).isEqualTo(NOTE);
        assertThat(rows.retained(10)).containsExactly(NOTE);
        assertThat(rows.unconfirmed(10)).containsExactly(NOTE);
    }

    @Test
    void readsWhatItWrites() {
        state.apply(NoteRows.change(null, NOTE), 1);

        assertHasTheNote();
    }

    @Test
    void readsTheFirstFormat() throws IOException {
        new ClassPathResource("stored/note-rows-1.txt")
                .getContentAsString(StandardCharsets.US_ASCII)
                .lines()
                .map(line -> line.split("=", -1))
                .forEach(row -> state.rows().put(Bytes.parse(row[0]), Bytes.parse(row[1])));

        assertHasTheNote();
    }
}
