package io.assent.participant.internal.xa.branch;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.Notice;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests which notices are reported to the coordinators, and how often. The test runs the reporter's rounds itself. */
@Tag("P16")
class ContradictionReporterTest {

    private final NoticeCounters notices = new NoticeCounters("bank-a");
    private final List<String> sent = new ArrayList<>();
    private final Set<TransactionId> withoutLeader = new HashSet<>();
    private final ContradictionReporter reporter =
            new ContradictionReporter("bank-a", notices, (id, participant, kind) -> {
                if (withoutLeader.contains(id)) {
                    throw new IllegalStateException("No leader");
                }
                sent.add(id.sequence() + " " + participant + " " + kind);
            });

    private static TransactionId id(int sequence) {
        return TransactionId.issue(
                new TransactionId.Birth(0, 7, 1, sequence),
                Protocol.TWO_PHASE,
                1,
                new IncarnationKey(new byte[IncarnationKey.LENGTH]));
    }

    private void runRounds() {
        IntStream.range(0, 10).forEach(round -> reporter.report());
    }

    @Test
    void reportsEachContradictionOnceAndNoOtherNotice() {
        notices.record(id(1), Notice.LATE_PREPARE);
        notices.record(id(1), Notice.EXPIRED_IN_DOUBT);
        notices.record(id(2), Notice.ABORT_AFTER_PRE_COMMIT);
        notices.record(id(3), Notice.COMMIT_AFTER_ABORT);
        runRounds();
        notices.record(id(2), Notice.ABORT_AFTER_PRE_COMMIT);
        runRounds();

        assertThat(sent).containsExactly("2 bank-a COMMIT", "3 bank-a ROLLBACK");
    }

    @Test
    void retriesAFailedReportWithoutHoldingBackTheOthers() {
        withoutLeader.add(id(1));
        notices.record(id(1), Notice.ABORT_AFTER_COMMIT);
        notices.record(id(2), Notice.ABORT_AFTER_COMMIT);
        runRounds();
        withoutLeader.clear();
        runRounds();

        assertThat(sent).containsExactly("2 bank-a COMMIT", "1 bank-a COMMIT");
    }
}
