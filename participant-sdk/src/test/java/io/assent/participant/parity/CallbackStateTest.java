package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.CleanThread;
import io.assent.participant.parity.ProgramRunner.Form;
import io.assent.protocol.SystemTest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Tests that state which a callback cleans up after the transaction never stays on the thread. */
@SystemTest
class CallbackStateTest {

    private static final ThreadLocal<String> PENDING = new ThreadLocal<>();
    private static final ThreadLocal<List<String>> BUFFER = ThreadLocal.withInitial(ArrayList::new);

    private final ReentrantLock lock = new ReentrantLock();

    private static void run(Form form, ApplicationContext application, Runnable work) throws Exception {
        JdbcService service = JdbcService.of(application);
        Callable<?> call = Executors.callable(work);
        switch (form) {
            case TRANSACTIONAL -> service.local(call);
            case BRANCH -> new ReceivedRequests(application).serve(() -> service.branch(call));
            case TRANSACTIONAL_INITIATOR -> service.distributedAndLocal(call);
            case BARE_INITIATOR -> service.distributed(() -> service.local(call));
        }
    }

    @ParameterizedTest
    @EnumSource
    void boundResourceLeavesTheThreadAndReachesTheCallback(Form form) {
        JdbcService.runner().run(application -> {
            CompletableFuture<Object> unbound = new CompletableFuture<>();

            run(form, application, () -> {
                TransactionSynchronizationManager.bindResource("key", "buffer");
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCompletion(int status) {
                        unbound.complete(TransactionSynchronizationManager.unbindResourceIfPossible("key"));
                    }
                });
            });

            assertThat(CleanThread.leftovers()).isEmpty();
            assertThat(unbound.get()).isEqualTo("buffer");
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"TRANSACTIONAL_INITIATOR", "BARE_INITIATOR"})
    void initiatorRunsCallbacksOnItsOwnThread(Form form) {
        JdbcService.runner().run(application -> {
            run(form, application, this::lockUntilCompletion);
            run(form, application, CallbackStateTest::setUntilCompletion);

            assertThat(lock.isLocked()).isFalse();
            assertThat(PENDING.get()).isNull();
        });
    }

    @Test
    void callbackOfAnInnerDistributedTransactionDoesNotJoinTheOuterOne() {
        JdbcService.runner().run(application -> {
            JdbcService service = JdbcService.of(application);
            Callable<?> register = Executors.callable(
                    () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCompletion(int status) {
                            service.insert("receipt");
                        }
                    }));

            JdbcService.abortAfter(service::distributed, () -> service.newDistributedAndLocal(register));

            assertThat(service.items()).containsExactly("receipt");
        });
    }

    @Test
    void calledServiceRejectsCallbacksThatNeedTheRequestThread() {
        JdbcService.runner().run(application -> {
            assertThatThrownBy(() -> run(Form.BRANCH, application, this::lockUntilCompletion))
                    .hasMessageContaining("releases a lock");
            assertThatThrownBy(() -> run(Form.BRANCH, application, CallbackStateTest::setUntilCompletion))
                    .hasMessageContaining("clears a ThreadLocal");

            assertThat(lock.isLocked()).isFalse();
            assertThat(PENDING.get()).isNull();
        });
    }

    @Test
    void calledServiceRejectsOtherWaysOfClearingAThreadLocal() {
        TransactionSynchronization setsNull = new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                PENDING.set(null);
            }
        };
        TransactionSynchronization clearsList = new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                BUFFER.get().clear();
            }
        };
        JdbcService.runner().run(application -> {
            for (TransactionSynchronization callback : List.of(setsNull, clearsList)) {
                assertThatThrownBy(() -> run(
                                Form.BRANCH,
                                application,
                                () -> TransactionSynchronizationManager.registerSynchronization(callback)))
                        .hasMessageContaining("clears a ThreadLocal");
            }
        });
    }

    @Test
    void calledServiceAcceptsACallbackThatSetsAndClearsItsOwnState() {
        JdbcService.runner().run(application -> {
            CompletableFuture<String> seen = new CompletableFuture<>();

            run(
                    Form.BRANCH,
                    application,
                    () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCommit() {
                            PENDING.set("tenant");
                            seen.complete(PENDING.get());
                            clear();
                        }
                    }));

            assertThat(seen.get()).isEqualTo("tenant");
        });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void calledServiceWarnsAboutALockThatEndsBeforeTheCommit(CapturedOutput output) {
        JdbcService.runner().run(application -> runSynchronized(application));

        assertThat(output.getAll())
                .containsPattern("JdbcService.branch appears to be called under a lock, by .*runSynchronized");
    }

    private synchronized void runSynchronized(ApplicationContext application) throws Exception {
        run(Form.BRANCH, application, () -> {});
    }

    private void lockUntilCompletion() {
        assertThat(lock.tryLock()).isTrue();
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                lock.unlock();
            }
        });
    }

    private static void setUntilCompletion() {
        PENDING.set("mail");
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                clear();
            }
        });
    }

    private static void clear() {
        PENDING.remove();
    }
}
