package io.assent.participant.internal.action;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.action.journal.ActionJournal.Backlog;
import io.assent.participant.internal.xa.branch.BranchRegistry;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.dao.DataAccessResourceFailureException;

/**
 * Tests the limits on the retry delay, the background tasks and the number of pending actions. An action makes a
 * reservation in another system, which the SDK confirms after a commit or cancels after an abort.
 */
class ActionLimitsTest {

    private static final TransactionId TRANSACTION = mock(TransactionId.class);

    private final ActionProperties settings =
            new ActionProperties(Duration.ofMillis(10), Duration.ofMillis(50), 1, false);
    private final ActionJournal journal = mock(ActionJournal.class);
    private final ActionWorker worker = new ActionWorker(
            journal,
            new ActionHandlers(new DefaultListableBeanFactory(), List.of()),
            mock(BranchRegistry.class),
            settings);

    @Test
    void retryDelayDoublesUpToItsMaximum() {
        assertThat(IntStream.of(0, 1, 2, 3, 64, Integer.MAX_VALUE)
                        .mapToObj(attempts -> settings.retryDelay(attempts).toMillis()))
                .containsExactly(10L, 20L, 40L, 50L, 50L, 50L);
    }

    @Test
    void taskIsDroppedIfItsKeyIsAlreadyPendingOrTheTaskLimitIsReached() {
        KeyedTasks<Integer> tasks = new KeyedTasks<>(1);
        CompletableFuture<Void> released = new CompletableFuture<>();
        assertThat(tasks.submit(0, released::join)).isTrue();
        assertThat(tasks.submit(0, released::join)).isFalse();
        assertThat(IntStream.range(1, 2000).filter(key -> tasks.submit(key, released::join)))
                .hasSize(KeyedTasks.MAX_TASKS - 1);

        released.complete(null);
        KeyedTasks.await(tasks.ends(), Duration.ofSeconds(60));
        assertThat(tasks.ends()).isEmpty();
    }

    @Test
    void rejectsMoreThan1000ActionsInOneBranch() {
        IntStream.range(0, ActionWorker.MAX_ACTIONS_PER_BRANCH).forEach(i -> worker.admit(TRANSACTION, "payment"));
        assertThatThrownBy(() -> worker.admit(TRANSACTION, "payment")).hasMessageContaining("at most 1000 actions");
    }

    @Test
    void rejectsActionsOnlyForTheHandlerWithAFullBacklogEvenAfterAFailedScan() {
        when(journal.backlogs())
                .thenReturn(List.of(new Backlog("payment", ActionWorker.MAX_BACKLOG - 1, 0, 1, Instant.EPOCH)))
                .thenThrow(new DataAccessResourceFailureException("The database is down"));
        worker.start();
        await().pollInterval(Duration.ofMillis(5))
                .atMost(Duration.ofSeconds(60))
                .until(() -> String.valueOf(worker.status().error()).contains("The database is down"));
        worker.stop();

        assertThatThrownBy(() -> worker.admit(TRANSACTION, "payment")).hasMessageContaining("100000 earlier ones");
        worker.admit(TRANSACTION, "notification");
    }
}
