package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.prepare;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.participant.initiator.Propagation;
import io.assent.participant.internal.initiator.DistributedTransactions;
import io.assent.participant.internal.initiator.TransactionSettings;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.participant.BranchEvent;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.context.request.async.DeferredResult;
import reactor.core.publisher.Mono;

/** Tests that a request or an initiator releases its branch if it never ends, or ends in an unusual way. */
@SystemTest
@Timeout(90)
class UnfinishedWorkTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    static final RunningBank RUNNING = new RunningBank(215);

    private final FakeCoordinator coordinator = RUNNING.coordinator();
    private final Bank bank = RUNNING.bank();
    private final TransactionId transaction = coordinator.transaction();
    private final String account = UUID.randomUUID().toString();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("P15")
    void calledMethodThatOutlastsTheDeadlineIsRolledBackAndRejected(boolean flushesLater) throws Exception {
        CompletableFuture<Integer> outcome = new CompletableFuture<>();

        Bank.Response response = bank.call(
                transaction,
                () -> bank.work().branch(() -> {
                    bank.accounts().insert(account);
                    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCompletion(int status) {
                            outcome.complete(status);
                        }
                    });
                    BranchDeadlines.expire(bank.branches(), transaction);
                    assertRolledBack();
                    return flushesLater ? bank.accounts().persist(account + "-late") : "done";
                }));

        assertThat(response.status()).isEqualTo(409);
        assertThat(response.body()).contains("transaction-over", "timed out");
        assertThat(response.member().vote()).isEqualTo(Vote.NO);
        assertThat(outcome.get()).isEqualTo(TransactionSynchronization.STATUS_ROLLED_BACK);
        assertThat(bank.committed(account + "-late")).isFalse();
    }

    @Test
    @Tag("P15")
    void branchThatHasVotedCommitsAfterItsDeadline() {
        Member member = bank.call(transaction, this::insert).member();
        coordinator.send(bank.endpoint(), prepare(transaction, member));

        BranchDeadlines.expire(bank.branches(), transaction);
        bank.branches().find(transaction).orElseThrow().dispatch(new BranchEvent.DeadlinePassed());
        coordinator.send(bank.endpoint(), commit(transaction, member));

        assertThat(bank.committed(account)).isTrue();
    }

    @Test
    void branchMethodAfterTheResponseIsFlushedIsReportedAndCommits() {
        Bank.Response response = bank.call(transaction, () -> {
            bank.flushResponse();
            return insert();
        });

        coordinator.send(bank.endpoint(), prepare(transaction, response.member()));
        coordinator.send(bank.endpoint(), commit(transaction, response.member()));

        assertThat(bank.committed(account)).isTrue();
    }

    @Test
    void branchOfAnAsyncRequestWithoutAResponseOrAClientEndsAtItsDeadline() throws Exception {
        DeferredResult<String> never = new DeferredResult<>(0L);
        CompletableFuture<Object> worked = new CompletableFuture<>();
        bank.bean(BankApplication.Calls.class).put(account, () -> {
            worked.complete(insert());
            return never;
        });
        URI url = URI.create(bank.url());
        try (Socket client = new Socket(url.getHost(), url.getPort())) {
            String request = "POST /calls/%s HTTP/1.1\r\nHost: bank\r\nAssent-Transaction: %s\r\n\r\n";
            client.getOutputStream()
                    .write(request.formatted(account, transaction).getBytes(StandardCharsets.UTF_8));
            worked.get();
        }

        BranchDeadlines.expire(bank.branches(), transaction);

        assertRolledBack();
        never.setResult("lets the server stop");
    }

    @Test
    void errorInACalledMethodAbortsTheTransaction() {
        Bank.Response response = bank.call(
                transaction,
                () -> bank.work().branch(() -> {
                    insert();
                    throw new StackOverflowError();
                }));

        assertThat(response.status()).isEqualTo(500);
        assertAborted();
    }

    @Test
    void interruptedCalledMethodAbortsTheTransaction() {
        Bank.Response response = bank.call(
                transaction,
                () -> bank.work().branch(() -> {
                    insert();
                    Thread.currentThread().interrupt();
                    throw new IllegalStateException("interrupted");
                }));

        assertThat(response.status()).isEqualTo(500);
        assertAborted();
    }

    @Test
    void errorInAnInitiatorAbortsTheTransaction() {
        assertThatThrownBy(() -> initiate(() -> {
                    throw new StackOverflowError();
                }))
                .isInstanceOf(StackOverflowError.class);

        assertAborted();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void cancelledInitiatorAbortsTheTransactionAndKeepsItsInterrupt(boolean virtual) throws Exception {
        CompletableFuture<Void> waiting = new CompletableFuture<>();
        CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
        FutureTask<?> task = new FutureTask<>(() -> {
            try {
                return initiate(() -> Mono.never()
                        .doOnSubscribe(any -> waiting.complete(null))
                        .block());
            } finally {
                interrupted.complete(Thread.interrupted());
            }
        });
        (virtual ? Thread.ofVirtual() : Thread.ofPlatform()).start(task);
        waiting.get();

        task.cancel(true);

        assertThat(interrupted.get()).isTrue();
        assertAborted();
    }

    @Test
    void initiatorWhoseFutureIsCancelledAbortsTheTransaction() {
        Future<?> cancelled = new CompletableFuture<>();
        cancelled.cancel(false);

        assertThatThrownBy(() -> initiate(cancelled::get)).isInstanceOf(CancellationException.class);

        assertAborted();
    }

    @Test
    void initiatorThatReturnsOnAnInterruptedThreadCommits() throws Exception {
        coordinator.stubCommit(transaction);
        try {
            initiate(() -> {
                Thread.currentThread().interrupt();
                return null;
            });
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }

        assertThat(coordinator.commitRequest(transaction).at("/branches/0/vote").asString())
                .isEqualTo("YES");
        coordinator.stubOutcome(transaction, Bank.ID, "COMMITTED");
        await().atMost(TIMEOUT).until(() -> bank.committed(account));
    }

    @Test
    void initiatorWhoseRollbackRuleFailsAbortsTheTransaction() {
        coordinator.stubBegin(transaction);
        TransactionSettings settings =
                new TransactionSettings("order", Protocol.TWO_PHASE, TIMEOUT, Propagation.REQUIRED, false, failure -> {
                    throw new NoClassDefFoundError();
                });

        assertThatThrownBy(() -> bank.bean(DistributedTransactions.class).run(settings, context -> {
                    insert();
                    throw new IllegalStateException("withdrawn");
                }))
                .isInstanceOf(NoClassDefFoundError.class);

        assertAborted();
    }

    private Object insert() throws Exception {
        return bank.work().branch(() -> bank.accounts().insert(account));
    }

    /** Runs the step in an initiator's unit of work that has inserted the account. */
    private Object initiate(Callable<?> step) throws Exception {
        coordinator.stubBegin(transaction);
        return bank.work()
                .distributed(() -> bank.work().required(() -> {
                    insert();
                    return step.call();
                }));
    }

    private void assertAborted() {
        assertThat(coordinator.abortRequestCount(transaction)).isEqualTo(1);
        assertRolledBack();
    }

    /** The tombstone has the key of the branch's row, so it proves that the branch has released its locks. */
    private void assertRolledBack() {
        await().atMost(TIMEOUT)
                .until(() ->
                        bank.hasRecord(transaction, "A") && !bank.branches().isBusyWith(transaction));
        assertThat(bank.committed(account)).isFalse();
    }
}
