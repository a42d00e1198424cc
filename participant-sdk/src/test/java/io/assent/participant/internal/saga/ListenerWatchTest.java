package io.assent.participant.internal.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.transaction.support.TransactionSynchronization.STATUS_COMMITTED;
import static org.springframework.transaction.support.TransactionSynchronization.STATUS_ROLLED_BACK;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

class ListenerWatchTest {

    private final ListenerWatch watch = new ListenerWatch();
    private final List<Boolean> seen = new ArrayList<>();

    @BeforeEach
    void begin() {
        TransactionSynchronizationManager.initSynchronization();
    }

    @AfterEach
    void end() {
        TransactionSynchronizationManager.clearSynchronization();
    }

    @Test
    void threadIsInAListenerDuringEachPhaseOfACommitButNotBetweenThem() throws Throwable {
        listen(() -> seen.add(watch.isInCommitListener()));

        for (Runnable phase : List.<Runnable>of(
                () -> TransactionSynchronizationUtils.triggerBeforeCommit(false),
                TransactionSynchronizationUtils::triggerAfterCommit,
                () -> TransactionSynchronizationUtils.triggerAfterCompletion(STATUS_COMMITTED))) {
            phase.run();
            assertThat(watch.isInCommitListener()).isFalse();
        }

        assertThat(seen).containsExactly(true, true, true);
    }

    @Test
    void listenersOfARollbackDoNotCount() throws Throwable {
        listen(() -> seen.add(watch.isInCommitListener()));

        TransactionSynchronizationUtils.triggerBeforeCompletion();
        TransactionSynchronizationUtils.triggerAfterCompletion(STATUS_ROLLED_BACK);

        assertThat(seen).containsExactly(false, false);
    }

    @Test
    void listenersOfARetryInTheSameTransactionAreWatchedToo() throws Throwable {
        listen(() -> seen.add(watch.isInCommitListener()));
        listen(() -> seen.add(watch.isInCommitListener()));

        TransactionSynchronizationUtils.triggerAfterCompletion(STATUS_COMMITTED);

        assertThat(seen).containsExactly(true, true);
    }

    @Test
    void otherThreadsAreNotInTheListener() throws Throwable {
        listen(() -> seen.add(CompletableFuture.supplyAsync(watch::isInCommitListener, task -> new Thread(task).start())
                .join()));

        TransactionSynchronizationUtils.triggerAfterCompletion(STATUS_COMMITTED);

        assertThat(seen).containsExactly(false);
    }

    @Test
    void threadLeavesAListenerThatFailsTheCommit() throws Throwable {
        listen(() -> {
            throw new IllegalStateException("the booking is invalid");
        });

        assertThatThrownBy(() -> TransactionSynchronizationUtils.triggerBeforeCommit(false))
                .hasMessage("the booking is invalid");
        TransactionSynchronizationUtils.triggerBeforeCompletion();

        assertThat(watch.isInCommitListener()).isFalse();
    }

    /** Registers a listener of all phases in a watched call. */
    private void listen(Runnable listener) throws Throwable {
        watch.watch(() -> {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    listener.run();
                }

                @Override
                public void beforeCompletion() {
                    listener.run();
                }

                @Override
                public void afterCommit() {
                    listener.run();
                }

                @Override
                public void afterCompletion(int status) {
                    listener.run();
                }
            });
            return null;
        });
    }
}
