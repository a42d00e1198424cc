package io.assent.protocol.paxoscommit;

import static io.assent.protocol.paxoscommit.BranchValue.ABORTED;
import static io.assent.protocol.paxoscommit.BranchValue.PREPARED;
import static io.assent.protocol.paxoscommit.PaxosFixtures.A;
import static io.assent.protocol.paxoscommit.PaxosFixtures.PARTICIPANTS;
import static io.assent.protocol.paxoscommit.PaxosFixtures.T;
import static io.assent.protocol.paxoscommit.PaxosFixtures.acceptor;
import static io.assent.protocol.paxoscommit.PaxosFixtures.ballot;
import static io.assent.protocol.paxoscommit.PaxosFixtures.phase1a;
import static io.assent.protocol.paxoscommit.PaxosFixtures.phase2a;
import static io.assent.protocol.paxoscommit.PaxosFixtures.proposal;
import static io.assent.protocol.paxoscommit.PaxosFixtures.registered;
import static io.assent.protocol.paxoscommit.PaxosFixtures.reply;
import static io.assent.protocol.paxoscommit.PaxosFixtures.votes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.TestIds;
import io.assent.protocol.paxoscommit.AcceptorReply.Reason;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how an acceptor handles the votes, promises and proposals of one transaction (section 3.1 of the rules). An
 * acceptor is a coordinator replica that persists the votes in Paxos Commit.
 */
@Tag("Q5")
@Tag("3.1")
class AcceptorStateTest {

    private static AcceptorReply refused(long promised) {
        return new AcceptorReply.Refused(T, ballot(promised));
    }

    private static AcceptorReply accepted(String... participants) {
        return new AcceptorReply.VotesAccepted(T, PARTICIPANTS, List.of(participants));
    }

    @Test
    void acceptsVotesAndRecordsTheParticipantListWithTheFirstVote() {
        Acceptor acceptor = acceptor(A);
        assertThat(acceptor.on(A, votes("bank-a")))
                .isEqualTo(new Acceptor.Step(
                        new AcceptorRecord.Voted(T, PARTICIPANTS, List.of("bank-a")), accepted("bank-a")));
        reply(acceptor, votes("bank-a"));
        assertThat(acceptor.on(A, votes("bank-a", "bank-b")))
                .isEqualTo(new Acceptor.Step(
                        new AcceptorRecord.Voted(T, null, List.of("bank-b")), accepted("bank-a", "bank-b")));
        reply(acceptor, votes("bank-a", "bank-b"));
        AcceptorState state = acceptor.state(T);
        assertThat(state.promised()).isEqualTo(Ballot.ZERO);
        assertThat(state.registrar()).isEqualTo(new Acceptance<>(Ballot.ZERO, PARTICIPANTS));
        assertThat(state.branches())
                .containsEntry("bank-a", new Acceptance<>(Ballot.ZERO, PREPARED))
                .containsEntry("bank-b", new Acceptance<>(Ballot.ZERO, PREPARED));
    }

    @Test
    void duplicateVoteGetsTheSameReplyAndRecordsNothing() {
        Acceptor acceptor = acceptor(A, votes("bank-a"));
        assertThat(acceptor.on(A, votes("bank-a"))).isEqualTo(new Acceptor.Step(null, accepted("bank-a")));
    }

    @Test
    void rejectsAVoteWithADifferentParticipantList() {
        Acceptor acceptor = acceptor(A, votes("bank-a"));
        AcceptorRequest other = new AcceptorRequest.VoteBundle(T, registered("bank-b", "bank-c"), List.of("bank-b"));
        assertThat(acceptor.on(A, other))
                .isEqualTo(new Acceptor.Step(null, new AcceptorReply.Rejected(T, Reason.CONTRADICTION)));
    }

    @Test
    void rejectsVotesAfterPromisingAHigherBallot() {
        assertThat(reply(acceptor(A, phase1a(3)), votes("bank-a"))).isEqualTo(refused(3));
        assertThat(reply(acceptor(A, votes("bank-a"), phase1a(3)), votes("bank-a")))
                .isEqualTo(refused(3));
        assertThat(reply(acceptor(A, phase2a(4, Proposal.ABORT)), votes("bank-a")))
                .isEqualTo(refused(4));
    }

    @Test
    void recordsAPromiseForAnUnknownTransaction() {
        Acceptor acceptor = acceptor(A);
        assertThat(acceptor.on(A, phase1a(3)))
                .isEqualTo(new Acceptor.Step(
                        new AcceptorRecord.Promised(T, ballot(3)),
                        new AcceptorReply.Phase1b(T, ballot(3), null, new TreeMap<>())));
    }

    @Test
    void promisesOnlyBallotsAboveTheCurrentPromise() {
        Acceptor acceptor = acceptor(A, phase1a(4));
        assertThat(reply(acceptor, phase1a(3))).isEqualTo(refused(4));
        assertThat(reply(acceptor, phase1a(4))).isEqualTo(refused(4));
        assertThat(reply(acceptor, phase1a(5))).isInstanceOf(AcceptorReply.Phase1b.class);
    }

    @Test
    void promiseIncludesTheLastAcceptedValues() {
        Acceptor acceptor = acceptor(A, votes("bank-a"), phase2a(3, proposal(PREPARED, ABORTED)));
        AcceptorReply.Phase1b promise = (AcceptorReply.Phase1b) reply(acceptor, phase1a(7));
        assertThat(promise.registrar()).isEqualTo(new Acceptance<>(ballot(3), PARTICIPANTS));
        assertThat(promise.branches().get("bank-a")).isEqualTo(new Acceptance<>(ballot(3), PREPARED));
        assertThat(promise.branches().get("bank-b")).isEqualTo(new Acceptance<>(ballot(3), ABORTED));
    }

    @Test
    void keepsAcceptedVotesWhenAnAbortProposalHasNoBranchValues() {
        Acceptor acceptor = acceptor(A, votes("bank-a"), phase2a(3, Proposal.ABORT));
        assertThat(acceptor.state(T).registrar()).isEqualTo(new Acceptance<>(ballot(3), new RegistrarValue.Aborted()));
        assertThat(acceptor.state(T).branches()).containsEntry("bank-a", new Acceptance<>(Ballot.ZERO, PREPARED));
    }

    @Test
    void acceptsProposalsOnlyAtOrAboveThePromisedBallot() {
        Acceptor acceptor = acceptor(A, phase1a(4));
        assertThat(reply(acceptor, phase2a(3, Proposal.ABORT))).isEqualTo(refused(4));
        assertThat(acceptor.state(T).registrar()).isNull();
        assertThat(reply(acceptor, phase2a(4, Proposal.ABORT))).isEqualTo(new AcceptorReply.Phase2b(T, ballot(4)));
        assertThat(reply(acceptor, phase2a(8, Proposal.ABORT))).isEqualTo(new AcceptorReply.Phase2b(T, ballot(8)));
        assertThat(acceptor.state(T).promised()).isEqualTo(ballot(8));
    }

    @Test
    void acceptsARepeatedProposalButRejectsADifferentValueInTheSameBallot() {
        Acceptor acceptor = acceptor(A, phase2a(4, proposal(PREPARED, ABORTED)));
        assertThat(acceptor.on(A, phase2a(4, proposal(PREPARED, ABORTED))))
                .isEqualTo(new Acceptor.Step(null, new AcceptorReply.Phase2b(T, ballot(4))));
        assertThat(reply(acceptor, phase2a(4, Proposal.ABORT)))
                .isEqualTo(new AcceptorReply.Rejected(T, Reason.CONTRADICTION));
        assertThat(reply(acceptor, phase2a(4, proposal(PREPARED, PREPARED))))
                .isEqualTo(new AcceptorReply.Rejected(T, Reason.CONTRADICTION));
    }

    @Test
    void throwsWhenApplyingARecordBelowThePromisedBallot() {
        Acceptor acceptor = acceptor(A, phase1a(4));
        assertThatThrownBy(() -> acceptor.apply(new AcceptorRecord.Promised(T, ballot(3))))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("out of order");
        assertThatThrownBy(() -> acceptor.apply(new AcceptorRecord.Voted(T, PARTICIPANTS, List.of("bank-a"))))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void throwsOnMalformedRequests() {
        assertThatThrownBy(() -> new AcceptorRequest.Phase1a(T, Ballot.ZERO))
                .hasMessage("Ballot 0 is reserved for votes");
        assertThatThrownBy(() -> new AcceptorRequest.VoteBundle(T, PARTICIPANTS, List.of()))
                .hasMessageContaining("only votes of registered participants");
        assertThatThrownBy(() -> votes("bank-x")).hasMessageContaining("only votes of registered participants");
        assertThatThrownBy(() -> new AcceptorRequest.VoteBundle(TestIds.born(1, 1), PARTICIPANTS, List.of("bank-a")))
                .hasMessageContaining("it uses TWO_PHASE");
        assertThatThrownBy(() -> registered("bank-a", "bank-a")).hasMessageContaining("registered twice");
        assertThatThrownBy(() -> new Proposal(PARTICIPANTS, new TreeMap<>()))
                .hasMessageContaining("values for exactly the registered participants");
        assertThatThrownBy(() ->
                        AcceptorState.unknown(T).on(new AcceptorRequest.Phase1a(PaxosFixtures.born(5, 4), ballot(3))))
                .hasMessageContaining("Expected a request for transaction");
    }
}
