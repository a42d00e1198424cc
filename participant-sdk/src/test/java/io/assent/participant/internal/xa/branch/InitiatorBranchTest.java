package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.abort;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.JsonNode;

/** Tests the initiator's own database work inside a {@code @DistributedTransactional} method. */
@SystemTest
class InitiatorBranchTest {

    @RegisterExtension
    static final RunningBank RUNNING = new RunningBank(41);

    private final FakeCoordinator coordinator = RUNNING.coordinator();
    private final Bank bank = RUNNING.bank();

    private final TransactionId transaction = coordinator.transaction();
    private final String account = UUID.randomUUID().toString();

    @BeforeEach
    void stubCoordinator() {
        coordinator.stubBegin(transaction);
        coordinator.stubCommit(transaction);
    }

    private Object insert(String suffix) {
        return bank.accounts().insert(account + suffix);
    }

    private Member member() {
        return Member.of(Bank.ID, bank.endpoint());
    }

    @Test
    void localTransactionsFormOneBranchWhoseVoteIsSentWithTheCommitRequest() throws Exception {
        bank.work().distributed(() -> {
            bank.work().required(() -> insert("-1"));
            bank.work().required(() -> bank.accounts().persist(account + "-2"));
            assertThat(bank.committed(account + "-1")).isFalse();
            assertThat(bank.work().readOnly(() -> bank.accounts().exists(account + "-1")))
                    .isTrue();
            return bank.work().branch(() -> insert("-3"));
        });
        JsonNode handedOver =
                coordinator.commitRequest(transaction).get("branches").get(0);
        assertThat(handedOver.get("participant").asString()).isEqualTo(Bank.ID);
        assertThat(handedOver.get("endpoint").asString()).isEqualTo(bank.endpoint());
        assertThat(handedOver.get("vote").asString()).isEqualTo("YES");
        assertThat(handedOver.get("calls").asInt()).isEqualTo(4);
        assertThat(bank.committed(account + "-1")).isFalse();
        assertThat(bank.inDoubt()).isEqualTo(1);

        assertThat(coordinator
                        .send(bank.endpoint(), commit(transaction, member()))
                        .orElseThrow()
                        .type())
                .isEqualTo("ACK");
        assertThat(bank.committed(account + "-1")).isTrue();
        assertThat(bank.committed(account + "-2")).isTrue();
        assertThat(bank.committed(account + "-3")).isTrue();
    }

    @Test
    void exceptionRollsTheBranchBackAndRequestsAbort() {
        assertThatThrownBy(() -> bank.work().distributed(() -> {
                    bank.work().required(() -> insert(""));
                    throw new IllegalStateException("no");
                }))
                .hasMessage("no");
        assertThat(bank.committed(account)).isFalse();
        assertThat(bank.hasRecord(transaction, "A")).isTrue();
        assertThat(coordinator.abortRequestCount(transaction)).isEqualTo(1);
        assertThat(bank.branches().find(transaction)).isEmpty();
    }

    @Test
    void caughtRollbackOfALocalTransactionAbortsTheDistributedTransaction() {
        assertThatThrownBy(() -> bank.work().distributed(() -> {
                    bank.work().required(() -> insert(""));
                    assertThatThrownBy(() -> bank.work().required(() -> {
                                throw new IllegalStateException("inner");
                            }))
                            .hasMessage("inner");
                    return 0;
                }))
                .isInstanceOf(TransactionAbortedException.class);
        assertThat(bank.committed(account)).isFalse();
    }

    @Test
    void commitFailsIfTheBranchWasAbortedWhileTheMethodRan() {
        assertThatThrownBy(() -> bank.work().distributed(() -> {
                    bank.work().required(() -> insert(""));
                    coordinator.send(bank.endpoint(), abort(transaction, Bank.ID));
                    return 0;
                }))
                .isInstanceOf(TransactionAbortedException.class);
        assertThat(bank.committed(account)).isFalse();
    }

    @Test
    void readOnlyWorkSendsNoBeginRequest() throws Exception {
        bank.work().distributed(() -> bank.work().readOnly(() -> bank.accounts().exists(account)));
        assertThat(coordinator.beginRequestCount()).isZero();
    }

    @Test
    void afterCommitCallbackRunsOnlyWhenTheCommitMessageArrives() throws Exception {
        BlockingQueue<String> events = new LinkedBlockingQueue<>();
        bank.work()
                .distributed(() -> bank.work().required(() -> {
                    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCommit() {
                            events.add("committed");
                        }
                    });
                    return insert("");
                }));
        assertThat(events).isEmpty();
        coordinator.send(bank.endpoint(), commit(transaction, member()));
        assertThat(events.poll(60, TimeUnit.SECONDS)).isEqualTo("committed");
    }

    @Test
    void newDistributedTransactionInsideALocalTransactionOfAnotherIsRejected() {
        assertThatThrownBy(() -> bank.work()
                        .distributed(() -> bank.work().required(() -> {
                            TransactionContext other = ContextState.initiated(
                                    transaction.protocol(), Duration.ofSeconds(5), false, coordinator::transaction);
                            bank.bean(UnitOfWorkTracker.class).enterMethod(other);
                            return 0;
                        })))
                .hasMessageContaining("inside a local transaction of another");
    }

    @Test
    void serviceWithoutAParticipantIdCanOnlyReadInADistributedTransaction(@TempDir Path folder) throws Exception {
        try (Bank plain = Bank.start(coordinator, folder, "assent.participant.id=")) {
            assertThatThrownBy(() -> plain.work()
                            .distributed(() ->
                                    plain.work().required(() -> plain.accounts().insert(account))))
                    .isInstanceOf(WorkOutsideBranchException.class)
                    .hasMessageContaining("assent.participant.id");
            assertThatThrownBy(() ->
                            plain.work().distributed(() -> plain.accounts().insert(account)))
                    .isInstanceOf(WorkOutsideBranchException.class)
                    .hasMessageContaining("assent.participant.id");
            assertThatThrownBy(() -> plain.work()
                            .distributed(() ->
                                    plain.work().branch(() -> plain.accounts().insert(account))))
                    .isInstanceOf(WorkOutsideBranchException.class);
            assertThat(plain.work()
                            .distributed(() ->
                                    plain.work().required(() -> plain.accounts().exists(account))))
                    .isFalse();
            assertThat(plain.work()
                            .distributed(() ->
                                    plain.work().readOnly(() -> plain.accounts().exists(account))))
                    .isFalse();
            plain.work().required(() -> plain.accounts().insert(account));
            assertThat(plain.committed(account)).isTrue();
        }
    }

    private void callBack(String suffix) {
        bank.bean(RestClient.Builder.class)
                .build()
                .post()
                .uri(bank.url() + "/accounts/" + account + suffix)
                .retrieve()
                .toBodilessEntity();
    }

    @Test
    void callToItselfDuringALocalTransactionIsRejectedInsteadOfDeadlocking() {
        assertThatThrownBy(() -> bank.work()
                        .distributed(() -> bank.work().required(() -> {
                            insert("-1");
                            callBack("-2");
                            return null;
                        })))
                .isInstanceOfSatisfying(
                        HttpClientErrorException.Conflict.class,
                        refusal -> assertThat(refusal.getResponseBodyAsString())
                                .contains(ProblemType.BRANCH_WAITING.urn(), "wait for itself", "@Transactional"));
        assertThat(bank.count("account WHERE id LIKE '" + account + "%'")).isZero();
    }

    @Test
    void circularCallThroughAnotherServiceIsRejectedWhileTheBranchWaits() {
        Bank.Response response = bank.call(
                transaction,
                () -> {
                    try {
                        callBack("-1");
                        return "worked";
                    } catch (HttpClientErrorException.Conflict refusal) {
                        return refusal.getResponseBodyAsString();
                    }
                },
                "Assent-Waiting",
                "\"" + Bank.ID + "\"");
        assertThat(response.body()).contains(ProblemType.BRANCH_WAITING.urn());
    }

    @Test
    void callToItselfAfterTheLocalTransactionJoinsTheSameBranch() throws Exception {
        bank.work().distributed(() -> {
            bank.work().required(() -> insert("-1"));
            callBack("-2");
            return null;
        });
        JsonNode branches = coordinator.commitRequest(transaction).get("branches");
        assertThat(branches.size()).isEqualTo(1);
        assertThat(branches.get(0).get("calls").asInt()).isEqualTo(2);
        coordinator.send(bank.endpoint(), commit(transaction, member()));
        assertThat(bank.count("account WHERE id LIKE '" + account + "%'")).isEqualTo(2);
    }
}
