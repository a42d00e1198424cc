package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.abort;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.commitOnePhase;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.prepare;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.internal.state.BranchField;
import io.assent.participant.internal.state.LiveMember;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.ReplyForm;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Tests over HTTP how business calls open and continue a branch, as the caller and the coordinator see it. */
@SystemTest
class BranchCallTest {

    @RegisterExtension
    static final RunningBank RUNNING = new RunningBank(11);

    private final FakeCoordinator coordinator = RUNNING.coordinator();
    private final Bank bank = RUNNING.bank();

    private final TransactionId transaction = coordinator.transaction();
    private final String account = UUID.randomUUID().toString();

    private Callable<Object> insertInBranch() {
        return () -> bank.work().branch(() -> bank.accounts().insert(account));
    }

    private ReplyForm send(Message message) {
        return coordinator.send(bank.endpoint(), message).orElseThrow();
    }

    private static void assertProblem(Bank.Response response, ProblemType type) {
        assertThat(response.body()).contains(type.urn());
        assertThat(response.status()).isEqualTo(type.status());
        assertThat(response.http().headers().firstValue("Content-Type")).hasValue("application/problem+json");
    }

    @Test
    void jpaAndJdbcWritesOfTwoCallsBecomeVisibleTogetherOnCommit() {
        Bank.Response first = bank.call(
                transaction, () -> bank.work().branch(() -> bank.accounts().persist(account)));
        Member member = first.member();
        assertThat(member.calls()).isEqualTo(1);
        assertThat(member.endpoint()).isEqualTo(bank.endpoint());
        assertThat(member.onePhase()).isTrue();
        assertThat(member.protocols()).containsExactly(Protocol.TWO_PHASE, Protocol.THREE_PHASE, Protocol.PAXOS_COMMIT);

        Bank.Response second = bank.call(
                transaction,
                () -> bank.work().branch(() -> {
                    assertThat(bank.accounts().exists(account)).isTrue();
                    return bank.accounts().insert(account + "-jdbc");
                }),
                Bank.known(member));
        assertThat(second.member().calls()).isEqualTo(2);
        assertThat(second.member().token()).isEqualTo(member.token());
        assertThat(bank.committed(account)).isFalse();

        assertThat(send(prepare(transaction, second.member())).vote()).isEqualTo("YES");
        assertThat(bank.inDoubt()).isEqualTo(1);
        assertThat(bank.committed(account)).isFalse();

        assertThat(send(commit(transaction, second.member())).type()).isEqualTo("ACK");
        assertThat(bank.committed(account)).isTrue();
        assertThat(bank.committed(account + "-jdbc")).isTrue();
        assertThat(bank.hasRecord(transaction, "C")).isTrue();
        assertThat(bank.branches().find(transaction)).isEmpty();
    }

    @Test
    void abortedBranchRollsBackAndRejectsLaterCallsAndPrepare() {
        Member member = bank.call(transaction, insertInBranch()).member();
        assertThat(send(abort(transaction, Bank.ID)).type()).isEqualTo("ACK");
        assertThat(bank.hasRecord(transaction, "A")).isTrue();
        assertThat(bank.committed(account)).isFalse();

        assertThat(send(prepare(transaction, member)).vote()).isEqualTo("NO");
        Bank.Response late = bank.call(transaction, insertInBranch());
        assertProblem(late, ProblemType.TRANSACTION_OVER);
        assertThat(late.members()).isEmpty();
    }

    @Test
    void severalBranchMethodsInOneRequestCountAsOneCall() {
        Member member = bank.call(transaction, () -> {
                    bank.work().branch(() -> bank.accounts().insert(account));
                    bank.work().branch(() -> bank.work().branch(() -> 0));
                    return bank.work().branch(() -> bank.accounts().insert(account + "-2"));
                })
                .member();
        assertThat(member.calls()).isEqualTo(1);
        assertThat(send(prepare(transaction, member)).vote()).isEqualTo("YES");
        assertThat(send(commit(transaction, member)).type()).isEqualTo("ACK");
        assertThat(bank.committed(account + "-2")).isTrue();
    }

    @Test
    void votesNoIfPrepareHasADifferentCallCount() {
        Member member = bank.call(transaction, insertInBranch()).member();
        assertThat(send(prepare(transaction, member.withWork(member.token(), 2)))
                        .vote())
                .isEqualTo("NO");
        assertThat(bank.hasRecord(transaction, "A")).isTrue();
    }

    @Test
    void onePhaseCommitCommitsTheBranchAndIsIdempotent() {
        Member member = bank.call(transaction, insertInBranch()).member();
        assertThat(send(commitOnePhase(transaction, member)).outcome()).isEqualTo("COMMITTED");
        assertThat(bank.committed(account)).isTrue();
        assertThat(send(commitOnePhase(transaction, member)).outcome()).isEqualTo("COMMITTED");
    }

    @Test
    void readOnlyBranchVotesReadOnlyAndPersistsNoRecord() {
        Bank.Response response = bank.call(
                transaction,
                () -> bank.work().readOnlyBranch(() -> bank.accounts().exists(account)));
        assertThat(response.body()).isEqualTo("false");
        assertThat(response.member().onePhase()).isFalse();
        assertThat(send(prepare(transaction, response.member())).vote()).isEqualTo("READ_ONLY");
        assertThat(bank.count("assent_branch WHERE transaction_id = '" + transaction + "'"))
                .isZero();
        assertThat(bank.branches().find(transaction)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"Assent-Prepare", "Unrelated"})
    void repeatsAReadOnlyVoteAfterItsBranchHasEnded(String header) {
        Member member = bank.call(transaction, () -> bank.work().readOnlyBranch(() -> 0), header, "now")
                .member();

        assertThat(send(prepare(transaction, member)).vote()).isEqualTo("READ_ONLY");
        assertThat(send(prepare(transaction, member)).vote()).isEqualTo("READ_ONLY");
        assertThat(bank.branches().find(transaction)).isEmpty();
    }

    @Test
    void aBranchDeclaredReadOnlyThatWroteVotesNo() {
        Member member = bank.call(
                        transaction,
                        () -> bank.work().readOnlyBranch(() -> bank.accounts().insert(account)))
                .member();
        assertThat(send(prepare(transaction, member)).vote()).isEqualTo("NO");
        assertThat(bank.hasRecord(transaction, "A")).isTrue();
    }

    @Test
    void writingCallAfterAReadOnlyCallVotesYesAndPersistsACommitRecord() {
        Member member = bank.call(
                        transaction,
                        () -> bank.work().readOnlyBranch(() -> bank.accounts().exists(account)))
                .member();
        member = bank.call(transaction, insertInBranch(), Bank.known(member)).member();
        assertThat(member.onePhase()).isTrue();
        assertThat(send(prepare(transaction, member)).vote()).isEqualTo("YES");
        assertThat(send(commit(transaction, member)).type()).isEqualTo("ACK");
        assertThat(bank.hasRecord(transaction, "C")).isTrue();
    }

    @Test
    void exceptionRollsTheBranchBackAndTheErrorResponseCarriesANoVote() {
        Bank.Response response = bank.call(
                transaction,
                () -> bank.work().branch(() -> {
                    bank.accounts().insert(account);
                    throw new IllegalStateException("no money");
                }));
        assertThat(response.status()).isEqualTo(500);
        assertThat(response.member().vote()).isEqualTo(Vote.NO);
        assertThat(bank.hasRecord(transaction, "A")).isTrue();
        assertThat(bank.committed(account)).isFalse();
    }

    @Test
    void rollbackForAndNoRollbackForDecideWhetherAnExceptionRollsBack() {
        Bank.Response kept = bank.call(
                transaction,
                () -> bank.work().branchWithRules(() -> {
                    bank.accounts().insert(account);
                    throw new IllegalArgumentException("harmless");
                }));
        assertThat(kept.status()).isEqualTo(500);
        assertThat(kept.member().vote()).isNull();
        assertThat(send(prepare(transaction, kept.member())).vote()).isEqualTo("YES");
        send(abort(transaction, Bank.ID));

        Bank.Response rolledBack = bank.call(
                coordinator.transaction(),
                () -> bank.work().branchWithRules(() -> {
                    throw new InterruptedException("listed");
                }));
        assertThat(rolledBack.member().vote()).isEqualTo(Vote.NO);
    }

    @Test
    void branchMethodRejectsARequestWithoutATransaction() {
        Bank.Response response = bank.callPlain(insertInBranch());
        assertProblem(response, ProblemType.TRANSACTION_REQUIRED);
        assertThat(bank.committed(account)).isFalse();
    }

    @Test
    void branchMethodWithOutsideLocalCommitsLocallyWithoutATransaction() {
        Bank.Response response = bank.callPlain(
                () -> bank.work().branchOrLocal(() -> bank.accounts().insert(account)));
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.members()).isEmpty();
        assertThat(bank.committed(account)).isTrue();
    }

    @Test
    void branchMethodWithOutsideLocalRejectsACallThatHasLostItsTransaction() {
        Bank.Response response = bank.callPlain(
                () -> bank.work().branchOrLocal(() -> bank.accounts().insert(account)), "Assent-Unpropagated", "?1");
        assertProblem(response, ProblemType.TRANSACTION_REQUIRED);
        assertThat(response.body()).contains("assent.propagation.hosts");
        assertThat(bank.committed(account)).isFalse();
    }

    @Test
    void callWithAnUnknownBranchTokenIsRejectedAsBranchLost() {
        Bank.Response response =
                bank.call(transaction, insertInBranch(), "Assent-Branches", "\"" + Bank.ID + "\";token=\"gone\"");
        assertProblem(response, ProblemType.BRANCH_LOST);
        assertThat(response.members()).isEmpty();
    }

    @Test
    void retryOfAFailedCallIsRejectedWithTheFirstFailure() {
        Member member = bank.call(
                        transaction,
                        () -> bank.work().branch(() -> {
                            throw new IllegalStateException("no such voucher");
                        }))
                .member();

        Bank.Response retry = bank.call(transaction, insertInBranch(), Bank.known(member));

        assertProblem(retry, ProblemType.BRANCH_LOST);
        assertThat(retry.body()).contains("no such voucher").doesNotContain("LastCall");
    }

    @Test
    void callIsResentToAnotherInstanceButNotToAnotherDatabaseWithTheSameParticipantId(@TempDir Path folder) {
        Member member = bank.call(transaction, insertInBranch()).member();
        String token = Objects.requireNonNull(member.token());
        String atHolder = BranchField.writeLive(List.of(new LiveMember(Bank.ID, token, bank.endpoint())));
        send(abort(transaction, Bank.ID));

        try (Bank namesake = Bank.start(coordinator, folder)) {
            Bank.Response response = namesake.call(transaction, () -> 0, "Assent-Branches", atHolder);
            assertProblem(response, ProblemType.BRANCH_CONFLICT);
            assertThat(response.body()).contains("same participant ID").doesNotContain("instanceUrl");

            for (String shared : List.of(token, UUID.randomUUID().toString())) {
                String elsewhere = BranchField.writeLive(List.of(new LiveMember(Bank.ID, shared, namesake.endpoint())));
                assertProblem(
                        bank.call(coordinator.transaction(), () -> 0, "Assent-Branches", elsewhere),
                        ProblemType.BRANCH_ELSEWHERE);
            }
        }

        JdbcTemplate stopped = new JdbcTemplate(new DriverManagerDataSource(Bank.database(folder), "sa", ""));
        stopped.update("DELETE FROM assent_meta WHERE meta_key = 'participant'");
        stopped.update("UPDATE assent_meta SET meta_value = '0123abcd' WHERE meta_key = 'database-id'");
        try (Bank renamed = Bank.start(coordinator, folder, "assent.participant.id=bank-b")) {
            TransactionId next = coordinator.transaction();
            assertThat(renamed.call(
                                    next,
                                    () -> renamed.work()
                                            .branch(() -> renamed.accounts().insert(account)))
                            .member()
                            .token())
                    .startsWith("0123abcd.");
            assertThat(renamed.call(transaction, () -> 0, "Assent-Branches", atHolder)
                            .status())
                    .isEqualTo(200);
        }
    }

    @Test
    void preparedBranchRejectsFurtherCalls() {
        Member member = bank.call(transaction, insertInBranch()).member();
        send(prepare(transaction, member));
        assertProblem(bank.call(transaction, insertInBranch(), Bank.known(member)), ProblemType.BRANCH_PREPARED);
        assertThat(send(commit(transaction, member)).type()).isEqualTo("ACK");
        assertThat(bank.committed(account)).isTrue();
    }

    @Test
    void callIsRejectedWhileAnotherConnectionLocksTheBranchRecord() throws Exception {
        try (Connection other = DriverManager.getConnection(
                        "jdbc:h2:file:" + RUNNING.folder().resolve("bank"), "sa", "");
                Statement statement = other.createStatement()) {
            other.setAutoCommit(false);
            statement.execute("INSERT INTO assent_branch VALUES ('" + transaction + "', '" + Bank.ID + "', 'C')");
            assertProblem(bank.call(transaction, insertInBranch()), ProblemType.BRANCH_ELSEWHERE);
            other.rollback();
        }
        assertThat(bank.call(transaction, insertInBranch()).status()).isEqualTo(200);
        send(abort(transaction, Bank.ID));
    }

    @Test
    void callWithThePrepareHeaderReturnsAYesVoteInItsResponse() {
        Member member = bank.call(transaction, insertInBranch(), "Assent-Prepare", "now")
                .member();
        assertThat(member.vote()).isEqualTo(Vote.YES);
        assertThat(bank.inDoubt()).isEqualTo(1);
        assertThat(send(commit(transaction, member)).type()).isEqualTo("ACK");
        assertThat(bank.committed(account)).isTrue();
    }

    @Test
    void callAfterAnEarlyYesVoteIsRejectedAndTheEarlierWorkStillCommits() {
        Member member = bank.call(transaction, insertInBranch(), "Assent-Prepare", "now")
                .member();
        Callable<Object> more = () -> bank.work().branch(() -> bank.accounts().insert(account + "-late"));

        Bank.Response late = bank.call(transaction, more, Bank.known(member));
        assertProblem(late, ProblemType.BRANCH_PREPARED);
        assertThat(late.body()).contains("LastCall.mark");
        // A caller that has not seen the first response, such as another service.
        assertProblem(bank.call(transaction, more), ProblemType.BRANCH_PREPARED);

        assertThat(send(commit(transaction, member)).type()).isEqualTo("ACK");
        assertThat(bank.committed(account)).isTrue();
        assertThat(bank.committed(account + "-late")).isFalse();
    }

    @Test
    void callAfterAnEarlyReadOnlyVoteIsRejected() {
        Member member = bank.call(transaction, () -> bank.work().readOnlyBranch(() -> 0), "Assent-Prepare", "now")
                .member();
        assertThat(member.vote()).isEqualTo(Vote.READ_ONLY);

        Bank.Response late = bank.call(transaction, insertInBranch(), Bank.known(member));
        assertProblem(late, ProblemType.BRANCH_LOST);
        assertThat(late.body()).contains("LastCall.mark");
        assertThat(bank.committed(account)).isFalse();
    }

    @Test
    void prepareHeaderIsIgnoredForATransactionOfAnUnknownCluster() {
        try (FakeCoordinator stranger = new FakeCoordinator(12)) {
            TransactionId foreign = stranger.transaction();
            Member member = bank.call(foreign, insertInBranch(), "Assent-Prepare", "now")
                    .member();
            assertThat(member.vote()).isNull();
            assertThat(bank.inDoubt()).isZero();
            send(abort(foreign, Bank.ID));
        }
    }

    @ParameterizedTest
    @EnumSource(Protocol.class)
    void responseListsAllProtocolsAsSupported(Protocol protocol) {
        TransactionId other = coordinator.transaction(protocol);
        assertThat(bank.call(other, insertInBranch()).member().protocols()).containsExactly(Protocol.values());
        send(abort(other, Bank.ID));
    }

    @Test
    void concurrentCallWaitsForTheRunningCallAndSeesItsWrites() throws Exception {
        CountDownLatch inside = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        CompletableFuture<Bank.Response> first = CompletableFuture.supplyAsync(() -> bank.call(
                transaction,
                () -> bank.work().branch(() -> {
                    bank.accounts().insert(account);
                    inside.countDown();
                    return go.await(60, TimeUnit.SECONDS);
                })));
        assertThat(inside.await(60, TimeUnit.SECONDS)).isTrue();
        CompletableFuture<Thread> secondThread = new CompletableFuture<>();
        CompletableFuture<Bank.Response> second = CompletableFuture.supplyAsync(
                () -> bank.call(transaction, () -> {
                    secondThread.complete(Thread.currentThread());
                    return bank.work().branch(() -> bank.accounts().exists(account));
                }),
                Thread::startVirtualThread);
        Thread waiting = secondThread.get(60, TimeUnit.SECONDS);
        await().atMost(60, TimeUnit.SECONDS)
                .pollInterval(5, TimeUnit.MILLISECONDS)
                .until(() -> waiting.getState() == Thread.State.TIMED_WAITING);
        assertThat(second).isNotDone();
        go.countDown();
        assertThat(first.get(60, TimeUnit.SECONDS).member().calls()).isEqualTo(1);
        assertThat(second.get(60, TimeUnit.SECONDS).member().calls()).isEqualTo(2);
        assertThat(second.get().body()).isEqualTo("true");
        send(abort(transaction, Bank.ID));
    }

    @Test
    void callThatWaitsForARunningCallIsRejectedAtTheDeadline() throws Exception {
        CountDownLatch inside = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        CompletableFuture<Bank.Response> first = CompletableFuture.supplyAsync(() -> bank.call(
                transaction,
                () -> bank.work().branch(() -> {
                    inside.countDown();
                    return go.await(60, TimeUnit.SECONDS);
                })));
        assertThat(inside.await(60, TimeUnit.SECONDS)).isTrue();
        Bank.Response second = bank.callPlain(
                insertInBranch(), "Assent-Transaction", transaction.toString(), "Assent-Timeout", "PT0.2S");
        assertProblem(second, ProblemType.TRANSACTION_OVER);
        go.countDown();
        assertThat(first.get(60, TimeUnit.SECONDS).status()).isEqualTo(200);
        send(abort(transaction, Bank.ID));
    }
}
