package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.transactionOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.CommitMember;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which messages a leader sends to the holder of a branch, and which to its resolver. */
@Tag("P9")
class HeldBranchesTest {

    private static final String HOLDER = "http://127.0.0.1:1/assent/v1/held-branches";
    private static final String RESOLVER = "http://127.0.0.1:2/assent/v1/branches";
    private static final CommitMember BRANCH =
            HeldBranches.withResolverAsEndpoint(new CommitMember("a", HOLDER, RESOLVER, null, false, "token", 3, null));

    private final LeaderFixture fixture = LeaderFixture.founded();

    @ParameterizedTest
    @EnumSource(names = {"TWO_PHASE", "PAXOS_COMMIT"})
    void asksTheResolverOnlyAfterTheHolderHasPrepared(Protocol protocol) {
        CompletableFuture<LeaderResponse> begun =
                fixture.requestBegin(new Group.Begin(protocol, 30_000, Transaction.Description.NONE, null, null));
        fixture.runUntilIdle();
        TransactionId id = transactionOf(begun).id();
        CompletableFuture<LeaderResponse> response = fixture.commit(id, BRANCH);
        Message.Prepare first = takeOnly(Message.Prepare.class, HOLDER);
        assertThat(first)
                .extracting(Message.Prepare::token, Message.Prepare::calls)
                .containsExactly("token", 3);

        replyPrepared(first);
        Message.Prepare second = takeOnly(Message.Prepare.class, RESOLVER);
        assertThat(second.token()).isNull();
        assertThat(second.calls()).isEqualTo(1);
        assertThat(second.proof()).isEqualTo(first.proof());
        assertThat(second.members().getFirst().endpoint()).isEqualTo(RESOLVER);
        assertThat(fixture.delivery.withdrawnMessages).containsExactly(first);

        fixture.vote(second, Vote.YES);
        fixture.acknowledge(takeOnly(Message.Commit.class, RESOLVER));
        fixture.runUntilIdle();
        assertThat(transactionOf(response).outcome()).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void abortsIfTheResolverLacksTheBranchThatTheHolderHasPrepared() {
        CompletableFuture<LeaderResponse> response = fixture.commit(fixture.begin(), Group.Await.DECISION, BRANCH);
        replyPrepared(takeOnly(Message.Prepare.class, HOLDER));

        fixture.vote(takeOnly(Message.Prepare.class, RESOLVER), Vote.NO);
        fixture.runUntilIdle();

        assertThat(transactionOf(response).outcome()).isEqualTo(Outcome.ABORTED);
    }

    @Test
    void sendsAbortToBothAndIgnoresALateReplyOfTheHolder() {
        TransactionId id = fixture.begin();
        var unusedCommit = fixture.commit(id, BRANCH);
        Message prepare = takeOnly(Message.Prepare.class, HOLDER);

        var unusedAbort = fixture.abort(id, BRANCH);
        fixture.runUntilIdle();
        replyPrepared(prepare);

        assertAbortWasSentToBoth();
    }

    @Test
    void aNewLeaderSendsAbortToBothForALostTransaction() {
        TransactionId id = fixture.begin();
        fixture.electNewLeader(2);

        var _ = fixture.abort(id, BRANCH);
        fixture.runUntilIdle();

        assertAbortWasSentToBoth();
    }

    @ParameterizedTest
    @ValueSource(strings = {HOLDER, RESOLVER})
    void startsAgainAtTheHolderAfterAQueueWasFull(String full) {
        fixture.delivery.remainingCapacity.put(full, 0);
        var _ = fixture.commit(fixture.begin(), BRANCH);
        if (full.equals(RESOLVER)) {
            replyPrepared(takeOnly(Message.Prepare.class, HOLDER));
        }
        fixture.runUntilIdle();

        fixture.delivery.remainingCapacity.clear();
        fixture.delivery.listener().laneFree(full);

        replyPrepared(takeOnly(Message.Prepare.class, HOLDER));
        assertThat(takeOnly(Message.Prepare.class, RESOLVER).token()).isNull();
    }

    @Test
    @Tag("L13")
    void abortsWhenTheHolderIsLostButWaitsForALostResolver() {
        TransactionId id = fixture.begin();
        assertThat(fixture.enlist(id, BRANCH.toMember())).isDone();

        fixture.delivery.lostEndpoints.put(RESOLVER, "It accepts no connection.");
        fixture.runFor(Duration.ofSeconds(3));
        assertThat(fixture.takeSentMessages()).isEmpty();

        fixture.delivery.lostEndpoints.put(HOLDER, "It accepts no connection.");
        fixture.runFor(Duration.ofSeconds(1));
        assertAbortWasSentToBoth();
    }

    private void assertAbortWasSentToBoth() {
        assertThat(fixture.takeSentMessages()).hasOnlyElementsOfType(Message.Abort.class);
        assertThat(fixture.delivery.addresses).containsExactlyInAnyOrder(addressOf(HOLDER), addressOf(RESOLVER));
    }

    private void replyPrepared(Message prepare) {
        fixture.reply(prepare, new Reply.StateReported(prepare.transaction(), "a", BranchState.PREPARED, List.of()));
    }

    private <T extends Message> T takeOnly(Class<T> type, String endpoint) {
        fixture.runUntilIdle();
        assertThat(fixture.delivery.addresses).containsExactly(addressOf(endpoint));
        fixture.delivery.addresses.clear();
        return type.cast(fixture.takeSentMessages().getFirst());
    }

    private static Delivery.Address addressOf(String endpoint) {
        return new Delivery.Address("a", endpoint, endpoint.equals(HOLDER) ? RESOLVER : null);
    }
}
