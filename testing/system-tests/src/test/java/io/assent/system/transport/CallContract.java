package io.assent.system.transport;

import static io.assent.system.transport.Order.Operation.DEBIT;
import static io.assent.system.transport.Order.Operation.DEBIT_AND_WAIT;
import static io.assent.system.transport.Order.Operation.DEBIT_AT_SECOND_ATTEMPT;
import static io.assent.system.transport.Order.Operation.DEBIT_IN_ANY_CASE;
import static io.assent.system.transport.Order.Operation.DEBIT_WITHOUT_BRANCH;
import static io.assent.system.transport.Order.Operation.DECLINE;
import static io.assent.system.transport.Order.Operation.READ;
import static io.assent.system.transport.Order.Operation.RESERVE;
import static io.assent.system.transport.Order.Operation.RESERVE_AND_WAIT;
import static io.assent.system.transport.Order.Operation.WAIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaDefinition;
import io.assent.participant.saga.Sagas;
import io.assent.protocol.FullTierTest;
import io.assent.system.PlainHttp;
import io.assent.system.Timeouts;
import io.assent.system.transport.Wallets.Instance;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.web.client.RestClient;

/** The behavior of a call in a transaction or saga, which is the same for every transport. */
abstract class CallContract {

    static final int OPENING = Wallets.OPENING_BALANCE;
    static final SagaDefinition TRIP = SagaDefinition.of("trip", Duration.ofMinutes(5));

    final Wallets wallets;
    final DistributedTransactionTemplate transactions;
    final Sagas sagas;
    final int account;
    WalletClient wallet;

    CallContract(Wallets wallets) {
        this.wallets = wallets;
        this.transactions = wallets.bean(DistributedTransactionTemplate.class);
        this.sagas = wallets.bean(Sagas.class);
        this.account = wallets.newAccount();
    }

    abstract WalletClient clientOf(Instance instance, String host);

    WalletClient clientOf(Instance instance) {
        return clientOf(instance, "127.0.0.1");
    }

    @BeforeEach
    void createClient() {
        wallet = clientOf(wallets.first);
    }

    String order(Order.Operation operation) {
        return new Order(operation, account).toString();
    }

    void assertBalance(int expected) {
        assertThat(wallets.first.settledBalance(account)).isEqualTo(expected);
    }

    /** A compensation runs after its saga's method has ended. */
    void awaitBalance(int expected) {
        await().atMost(Timeouts.CONDITION).until(() -> wallets.first.balance(account) == expected);
    }

    /** Runs the work in a transaction, and then lets that transaction fail. */
    void abortAfter(Runnable work) {
        assertThatThrownBy(() -> transactions.executeWithoutResult(_ -> {
                    work.run();
                    throw new IllegalStateException("out of stock");
                }))
                .hasMessage("out of stock");
    }

    /** Runs the action on another thread once a handler of the first instance is waiting. */
    Future<?> whenWaiting(Runnable action) {
        return CompletableFuture.runAsync(
                () -> {
                    await().atMost(Timeouts.CONDITION)
                            .until(
                                    () -> PlainHttp.get(wallets.first.server().url() + "/waiting")
                                            .body(),
                                    "1"::equals);
                    action.run();
                },
                Thread.ofVirtual()::start);
    }

    void release() {
        RestClient.create()
                .post()
                .uri(wallets.first.server().url() + "/releases")
                .retrieve()
                .toBodilessEntity();
    }

    /** Makes a call, and gives up waiting for it once its handler has done the work. */
    void abandon(Runnable call) {
        Future<?> _ = whenWaiting(Thread.currentThread()::interrupt);
        assertThatThrownBy(call::run).isInstanceOf(RuntimeException.class);
        Thread.interrupted();
        release();
    }

    @Test
    void workOfSeveralCallsCommitsTogether() {
        transactions.executeWithoutResult(_ -> {
            wallet.execute(order(DEBIT));
            wallet.execute(order(DEBIT_IN_ANY_CASE));
            assertThat(wallet.query(order(READ))).isEqualTo("80");
            assertThat(wallets.first.balance(account)).isEqualTo(OPENING);
        });

        assertBalance(OPENING - 20);
    }

    @Test
    void workRollsBackWithItsTransaction() {
        abortAfter(() -> wallet.execute(order(DEBIT_IN_ANY_CASE)));

        assertBalance(OPENING);
    }

    @Test
    void callOutsideATransactionCommitsLocally() {
        assertThat(wallet.execute(order(DEBIT_WITHOUT_BRANCH))).isEqualTo("90");
        assertThat(wallet.execute(order(DEBIT_IN_ANY_CASE))).isEqualTo("80");

        assertBalance(OPENING - 20);
    }

    @Test
    void branchWithoutATransactionIsRejectedWithTheRemedy() {
        assertThatThrownBy(() -> wallet.execute(order(DEBIT))).hasMessageContaining("use outside = LOCAL");

        assertBalance(OPENING);
    }

    @Test
    void stepWithoutASagaIsRejected() {
        assertThatThrownBy(() -> wallet.execute(order(RESERVE))).hasMessageContaining("saga");

        assertBalance(OPENING);
    }

    @Test
    void writeOutsideABranchIsRejectedWithTheRemedy() {
        assertThatThrownBy(() -> transactions.execute(_ -> wallet.execute(order(DEBIT_WITHOUT_BRANCH))))
                .hasMessageContaining("@Branch");

        assertBalance(OPENING);
    }

    @Test
    void unlistedHostRejectsAWriteThatWouldSurviveAnAbort() {
        WalletClient unlisted = clientOf(wallets.first, "localhost");

        assertThatThrownBy(() -> transactions.execute(_ -> unlisted.execute(order(DEBIT_IN_ANY_CASE))))
                .hasMessageContaining("assent.propagation.hosts");

        assertBalance(OPENING);
    }

    @Test
    void caughtFailureOfACallAbortsTheTransaction() {
        assertThatThrownBy(() -> transactions.executeWithoutResult(_ -> {
                    wallet.execute(order(DEBIT));
                    assertThat(catchThrowable(() -> wallet.execute(order(DECLINE))))
                            .isNotNull();
                }))
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("OptionalCall");

        assertBalance(OPENING);
    }

    @Test
    void failedOptionalCallIsUndoneAndTheRestCommits() {
        transactions.executeWithoutResult(_ -> {
            wallet.execute(order(DEBIT));
            assertThatThrownBy(() -> wallet.executeOptionally(order(DECLINE))).isInstanceOf(RuntimeException.class);
            wallet.executeOptionally(order(DEBIT));
        });

        assertBalance(OPENING - 20);
    }

    @Test
    void lastCallPreparesTheBranch() {
        transactions.executeWithoutResult(_ -> {
            wallet.executeLast(order(DEBIT));
            assertThatThrownBy(() -> wallet.execute(order(DEBIT))).hasMessageContaining("already voted");
        });

        assertBalance(OPENING - 10);
    }

    @Test
    void retryOfACallThatHasDoneNothingCommitsOnce() {
        transactions.executeWithoutResult(_ -> {
            assertThatThrownBy(() -> wallet.execute(order(DEBIT_AT_SECOND_ATTEMPT)))
                    .isInstanceOf(RuntimeException.class);
            wallet.execute(order(DEBIT_AT_SECOND_ATTEMPT));
        });

        assertBalance(OPENING - 10);
    }

    @Test
    void callThatWasNeverSentDoesNotAbort() {
        Instance down = new Instance(new Server("down", Ports.freeUrl(), List.of(), Path.of("")), Ports.free(), null);

        transactions.executeWithoutResult(_ -> {
            assertThatThrownBy(() -> clientOf(down).execute(order(DEBIT))).isInstanceOf(RuntimeException.class);
            wallet.execute(order(DEBIT));
        });

        assertBalance(OPENING - 10);
    }

    @Test
    void writeWhoseResponseIsLostAbortsTheTransaction() {
        assertThatThrownBy(() ->
                        transactions.executeWithoutResult(_ -> abandon(() -> wallet.execute(order(DEBIT_AND_WAIT)))))
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("ended without a response");

        assertBalance(OPENING);
    }

    @Test
    void readWhoseResponseIsLostDoesNotAbort() {
        transactions.executeWithoutResult(transaction -> {
            clientOf(wallets.ledger).execute(order(DEBIT));
            abandon(() -> wallet.query(order(WAIT)));
            assertThat(transaction.isRollbackOnly()).isFalse();
        });

        assertThat(wallets.ledger.settledBalance(account)).isEqualTo(OPENING - 10);
    }

    @ParameterizedTest
    @EnumSource(names = {"DEBIT_WITH_LEDGER_OVER_HTTP", "DEBIT_WITH_LEDGER_OVER_GRPC"})
    void chainCommitsAndRollsBackAsAWhole(Order.Operation operation) {
        abortAfter(() -> wallet.execute(order(operation)));
        transactions.execute(_ -> wallet.execute(order(operation)));

        assertBalance(OPENING - 10);
        assertThat(wallets.ledger.settledBalance(account)).isEqualTo(OPENING - 10);
    }

    @Test
    void callAtAnotherInstanceGoesToTheOneWithTheBranch() {
        transactions.executeWithoutResult(_ -> {
            wallet.execute(order(DEBIT));
            assertThat(clientOf(wallets.second).execute(order(DEBIT))).isEqualTo("80");
        });

        assertBalance(OPENING - 20);
    }

    @Test
    void sagaKeepsItsStepIfItClosesAndCompensatesItOtherwise() {
        sagas.executeWithoutResult(TRIP, () -> wallet.execute(order(RESERVE)));
        assertThatThrownBy(() -> sagas.executeWithoutResult(TRIP, () -> {
                    assertThat(wallet.execute(order(RESERVE))).isEqualTo("80");
                    throw new IllegalStateException("no flight");
                }))
                .hasMessage("no flight");

        awaitBalance(OPENING - 10);
    }

    @Test
    void retryOfAStepWhoseResponseIsLostReturnsItsResult() {
        String balance = sagas.execute(TRIP, () -> {
            abandon(() -> wallet.execute(order(RESERVE_AND_WAIT)));
            return wallet.execute(order(RESERVE_AND_WAIT));
        });

        assertThat(balance).isEqualTo("90");
        assertBalance(OPENING - 10);
    }

    @Test
    void sagaIsCancelledIfItIgnoresAStepWhoseResponseIsLost() {
        assertThatThrownBy(() ->
                        sagas.executeWithoutResult(TRIP, () -> abandon(() -> wallet.execute(order(RESERVE_AND_WAIT)))))
                .isInstanceOf(SagaCancelledException.class);

        awaitBalance(OPENING);
    }

    @Test
    void transactionAbortsEverywhereIfTheCalledInstanceIsKilled() {
        Future<?> killed = whenWaiting(wallets.first.server()::kill);
        try {
            assertThatThrownBy(() -> transactions.executeWithoutResult(_ -> {
                        clientOf(wallets.ledger).execute(order(DEBIT));
                        assertThatThrownBy(() -> wallet.execute(order(DEBIT_AND_WAIT)))
                                .isInstanceOf(RuntimeException.class);
                    }))
                    .isInstanceOf(TransactionAbortedException.class);

            assertBalance(OPENING);
            assertThat(wallets.ledger.settledBalance(account)).isEqualTo(OPENING);
        } finally {
            assertThat(killed).succeedsWithin(Timeouts.CONDITION);
            wallets.restart(wallets.first);
        }
    }

    @Test
    @FullTierTest
    void instanceThatIsShuttingDownServesTheTransactionThatHasItsBranch() {
        Server stopping = wallets.second.server();
        WalletClient client = clientOf(wallets.second);
        try {
            transactions.executeWithoutResult(_ -> {
                client.execute(order(DEBIT));
                stopping.requestStop();
                await().atMost(Timeouts.CONDITION).until(() -> !stopping.reportsReady());
                client.execute(order(DEBIT));
            });

            assertBalance(OPENING - 20);
        } finally {
            stopping.stop(Timeouts.CONDITION);
            wallets.restart(wallets.second);
        }
    }
}
