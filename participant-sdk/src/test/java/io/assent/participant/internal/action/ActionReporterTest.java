package io.assent.participant.internal.action;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyInt;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ActionReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import tools.jackson.databind.json.JsonMapper;

/** Tests when a participant reports its troubled actions, and what a report contains. */
class ActionReporterTest {

    private static final ActionStatus SCANNED = new ActionStatus(
            List.of(new ActionJournal.Backlog("payment", 1, 0, 0, Instant.EPOCH)), List.of("removed"), false, null);

    private final ActionJournal journal = mock(ActionJournal.class);
    private final ActionWorker worker = mock(ActionWorker.class);
    private final CoordinatorClient coordinators = mock(CoordinatorClient.class);
    private final ActionReporter reporter = new ActionReporter(worker, coordinators);
    private final List<ActionReport> sent = new ArrayList<>();

    @BeforeEach
    void stubWorker() {
        when(worker.participant()).thenReturn("shop");
        when(worker.journal()).thenReturn(journal);
        when(worker.status()).thenReturn(SCANNED);
        acceptReports();
    }

    private void acceptReports() {
        doAnswer(call -> sent.add(call.getArgument(0))).when(coordinators).reportActions(any(), any());
    }

    private void rejectReports() {
        doThrow(new CoordinatorUnavailableException("No coordinator responded", null))
                .when(coordinators)
                .reportActions(any(), any());
    }

    private void reportWith(PendingAction... actions) {
        when(journal.troubled(any(), anyInt()))
                .thenReturn(new ActionJournal.Troubled(List.of(actions), actions.length, 0));
        reporter.report();
    }

    private static PendingAction action(String handler, @Nullable String error) {
        return new PendingAction(
                mock(TransactionId.class),
                UUID.randomUUID(),
                handler,
                true,
                Instant.EPOCH,
                1,
                Instant.EPOCH,
                false,
                error);
    }

    @Test
    void sendsNothingWithoutTroubledActionsExceptOneClearingReport() {
        reportWith();
        reportWith(action("payment", "down"));
        reportWith(action("payment", "down"));
        reportWith();
        reportWith();

        assertThat(sent).map(ActionReport::total).containsExactly(1L, 1L, 0L);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void retriesARejectedClearingReportAndWarnsOnce(CapturedOutput output) {
        reportWith(action("payment", "down"));
        rejectReports();
        reportWith();
        reportWith();
        acceptReports();
        reportWith();

        assertThat(sent).map(ActionReport::total).containsExactly(1L, 0L);
        assertThat(output.getAll()).containsOnlyOnce("No coordinator responded");
    }

    @Test
    void keepsTheLastReportWhileTheJournalIsUnreadable() {
        reportWith(action("payment", "down"));
        when(worker.status()).thenReturn(SCANNED.withError(new IllegalStateException("The database is down")));
        reportWith();

        assertThat(sent).hasSize(1);
    }

    @Test
    void reportsAMissingHandlerAsTheError() {
        reportWith(action("removed", null));

        ActionReport.Entry entry = sent.getFirst().actions().getFirst();
        assertThat(entry.step()).isEqualTo("CONFIRM");
        assertThat(entry.lastError()).contains("no handler");
    }

    @Test
    void omitsTheValueFromTheErrorOfAnUnreadableArgument() {
        JsonMapper json = JsonCodec.newMapper();
        JsonCodec codec = new JsonCodec(json, json.constructType(Long.class), "The argument");
        String error = catchThrowable(() -> codec.read("\"card-17\"")).toString();
        reportWith(action("payment", error));

        assertThat(error).contains("card-17");
        assertThat(sent.getFirst().actions().getFirst().lastError()).endsWith("does not fit java.lang.Long");
    }
}
