package io.assent.protocol.paxoscommit;

import static io.assent.protocol.paxoscommit.BranchValue.ABORTED;
import static io.assent.protocol.paxoscommit.BranchValue.PREPARED;
import static io.assent.protocol.paxoscommit.PaxosFixtures.A;
import static io.assent.protocol.paxoscommit.PaxosFixtures.B;
import static io.assent.protocol.paxoscommit.PaxosFixtures.C;
import static io.assent.protocol.paxoscommit.PaxosFixtures.PARTICIPANTS;
import static io.assent.protocol.paxoscommit.PaxosFixtures.T;
import static io.assent.protocol.paxoscommit.PaxosFixtures.THREE_ACCEPTORS;
import static io.assent.protocol.paxoscommit.PaxosFixtures.acceptor;
import static io.assent.protocol.paxoscommit.PaxosFixtures.acceptors;
import static io.assent.protocol.paxoscommit.PaxosFixtures.ballot;
import static io.assent.protocol.paxoscommit.PaxosFixtures.phase1a;
import static io.assent.protocol.paxoscommit.PaxosFixtures.phase2a;
import static io.assent.protocol.paxoscommit.PaxosFixtures.proposal;
import static io.assent.protocol.paxoscommit.PaxosFixtures.reply;
import static io.assent.protocol.paxoscommit.PaxosFixtures.votes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.Outcome;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the proposer side of Paxos Commit: how it numbers ballots, which values it proposes when it recovers a
 * transaction, and how it derives the outcome from the replies of the acceptors.
 */
@Tag("Q1")
@Tag("Q3")
@Tag("3.3")
class ProposerTest {

    private static final AcceptorId UNLISTED_ACCEPTOR = new AcceptorId(A.replica(), A.incarnation() + 77);

    private static AcceptorReply.Phase1b promise(long ballot, AcceptorRequest... before) {
        return (AcceptorReply.Phase1b) reply(acceptor(A, before), phase1a(ballot));
    }

    private static AcceptorReply.VotesAccepted accepted(String... participants) {
        return new AcceptorReply.VotesAccepted(T, PARTICIPANTS, List.of(participants));
    }

    @Test
    void ballotNumbersAreUniqueAcrossProposersAndNeverZero() {
        for (int size : new int[] {1, 2, 3, 5}) {
            AcceptorList list = acceptors(size);
            Set<Ballot> seen = new HashSet<>(Set.of(Ballot.ZERO));
            for (long round = 1; round <= 20; round++) {
                for (AcceptorList.Entry entry : list.acceptors()) {
                    Ballot ballot = Ballot.of(list, round, entry.id());
                    assertThat(seen.add(ballot)).as("%s of %s", round, entry).isTrue();
                    assertThat(ballot.roundAbove(list)).isEqualTo(round + 1);
                }
            }
            assertThat(Ballot.ZERO.roundAbove(list)).isEqualTo(1);
        }
        assertThat(Ballot.of(THREE_ACCEPTORS, 2, B)).isEqualTo(ballot(7));
    }

    @Test
    void rejectsABallotForAnUnlistedAcceptorOrAnInvalidRound() {
        assertThatThrownBy(() -> Ballot.of(THREE_ACCEPTORS, 1, UNLISTED_ACCEPTOR))
                .hasMessageContaining("One of those acceptors must propose");
        assertThatThrownBy(() -> Ballot.of(THREE_ACCEPTORS, 0, A)).hasMessageContaining("A round must be at least 1");
        assertThatThrownBy(() -> Ballot.of(THREE_ACCEPTORS, Long.MAX_VALUE / 2, A))
                .isInstanceOf(ArithmeticException.class);
    }

    @Test
    void majorityCountsOnlyDistinctAcceptorsWithAListedIncarnation() {
        assertThat(THREE_ACCEPTORS.majority()).isEqualTo(2);
        assertThat(acceptors(5).majority()).isEqualTo(3);
        assertThat(acceptors(1).majority()).isEqualTo(1);
        assertThat(THREE_ACCEPTORS.isMajority(List.of(A, C))).isTrue();
        assertThat(THREE_ACCEPTORS.isMajority(List.of(A, A))).isFalse();
        assertThat(THREE_ACCEPTORS.isMajority(List.of(A, UNLISTED_ACCEPTOR))).isFalse();
    }

    @Test
    void acceptorIncarnationIsFormattedAndParsedAsSixteenHexDigits() {
        AcceptorId id = new AcceptorId("n1", 0xfedc_0000_0000_0001L);
        assertThat(id.incarnationText()).isEqualTo("fedc000000000001");
        assertThat(AcceptorId.of("n1", "fedc000000000001")).isEqualTo(id);
        assertThatThrownBy(() -> AcceptorId.of("n1", "fedc")).hasMessageContaining("16 hexadecimal digits");
        assertThatThrownBy(() -> AcceptorId.of("n1", "0000000000000000")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void proposesNothingWithoutAMajority() {
        assertThat(Recovery.propose(THREE_ACCEPTORS, Map.of(A, promise(4)))).isNull();
        assertThat(Recovery.propose(THREE_ACCEPTORS, Map.of(A, promise(4), UNLISTED_ACCEPTOR, promise(4))))
                .isNull();
    }

    @Test
    void proposesAbortWhenTheHighestAcceptedBallotHasNoParticipantList() {
        assertThat(Recovery.propose(THREE_ACCEPTORS, Map.of(A, promise(4), B, promise(4))))
                .isEqualTo(Proposal.ABORT);
        assertThat(Recovery.propose(
                        THREE_ACCEPTORS,
                        Map.of(A, promise(7, votes("bank-a")), B, promise(7, phase2a(3, Proposal.ABORT)))))
                .isEqualTo(Proposal.ABORT);
    }

    @Test
    void proposesTheLatestAcceptedValuesAndAbortForBranchesWithoutAVote() {
        assertThat(Recovery.propose(THREE_ACCEPTORS, Map.of(A, promise(4, votes("bank-a")), B, promise(4))))
                .isEqualTo(proposal(PREPARED, ABORTED));
        assertThat(Recovery.propose(
                        THREE_ACCEPTORS, Map.of(A, promise(4, votes("bank-a")), B, promise(4, votes("bank-b")))))
                .isEqualTo(proposal(PREPARED, PREPARED));
        assertThat(Recovery.propose(
                        THREE_ACCEPTORS,
                        Map.of(
                                A, promise(7, votes("bank-a", "bank-b")),
                                C, promise(7, phase2a(3, proposal(ABORTED, PREPARED))))))
                .isEqualTo(proposal(ABORTED, PREPARED));
    }

    @Test
    void throwsWhenPromisesConflictOrBelongToDifferentBallots() {
        assertThatThrownBy(() -> Recovery.propose(
                        THREE_ACCEPTORS,
                        Map.of(
                                A, promise(7, phase2a(3, Proposal.ABORT)),
                                B, promise(7, phase2a(3, proposal(ABORTED, PREPARED))))))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("Two values");
        assertThatThrownBy(() -> Recovery.propose(THREE_ACCEPTORS, Map.of(A, promise(7), B, promise(8))))
                .hasMessageContaining("another transaction or ballot");
    }

    @Test
    void commitRequiresAMajorityWithinOneBallotForEveryVote() {
        Tally tally = Tally.of(THREE_ACCEPTORS).with(A, accepted("bank-a", "bank-b"));
        assertThat(tally.outcome()).isNull();
        assertThat(tally.registered()).isNull();
        assertThat(tally.with(A, accepted("bank-a", "bank-b")).outcome()).isNull();
        assertThat(tally.with(UNLISTED_ACCEPTOR, accepted("bank-a", "bank-b")).outcome())
                .isNull();
        tally = tally.with(B, accepted("bank-a"));
        assertThat(tally.registered()).isEqualTo(PARTICIPANTS);
        assertThat(tally.outcome()).isNull();
        assertThat(tally.with(C, ballot(3), proposal(PREPARED, PREPARED)).outcome())
                .isNull();
        assertThat(tally.with(C, accepted("bank-b")).outcome()).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void abortIsChosenWhenAMajorityAcceptsAnyAbortValueInOneBallot() {
        assertThat(Tally.of(THREE_ACCEPTORS)
                        .with(A, ballot(3), Proposal.ABORT)
                        .with(B, ballot(4), Proposal.ABORT)
                        .outcome())
                .isNull();
        assertThat(Tally.of(THREE_ACCEPTORS)
                        .with(A, ballot(3), Proposal.ABORT)
                        .with(B, ballot(3), Proposal.ABORT)
                        .outcome())
                .isEqualTo(Outcome.ABORTED);
        assertThat(Tally.of(THREE_ACCEPTORS)
                        .with(A, ballot(3), proposal(PREPARED, ABORTED))
                        .with(C, ballot(3), proposal(PREPARED, ABORTED))
                        .outcome())
                .isEqualTo(Outcome.ABORTED);
    }

    @Test
    void tallyThrowsOnConflictingOutcomesOrValues() {
        Tally committed = Tally.of(THREE_ACCEPTORS)
                .with(A, accepted("bank-a", "bank-b"))
                .with(B, accepted("bank-a", "bank-b"))
                .with(A, ballot(3), Proposal.ABORT)
                .with(C, ballot(3), Proposal.ABORT);
        assertThatThrownBy(committed::outcome).hasMessageContaining("Both COMMITTED and ABORTED were chosen");
        Tally one = Tally.of(THREE_ACCEPTORS).with(A, ballot(3), Proposal.ABORT);
        assertThatThrownBy(() -> one.with(B, ballot(3), proposal(PREPARED, PREPARED)))
                .hasMessageContaining("Two values");
    }
}
