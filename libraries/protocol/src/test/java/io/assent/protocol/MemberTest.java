package io.assent.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the defaults, copy methods and comparison of {@link Member}, a branch that a commit request lists. */
class MemberTest {

    private static final Member BANK = Member.of("bank-a", "http://a/branches");
    private static final Member SHOP = Member.of("shop", "http://s/branches");

    @Test
    void supportsTwoPhaseAndPaxosCommitByDefault() {
        assertThat(BANK.protocols()).containsExactly(Protocol.TWO_PHASE, Protocol.PAXOS_COMMIT);
    }

    @Test
    void sameParticipantsIgnoresOrder() {
        assertThat(Member.sameParticipants(List.of(BANK, SHOP), List.of(SHOP, BANK)))
                .isTrue();
        assertThat(Member.sameParticipants(List.of(), List.of())).isTrue();
    }

    @Test
    void sameParticipantsIsFalseIfAParticipantIsAddedMissingOrDifferent() {
        Member other = Member.of("bank-b", "http://a/branches");
        assertThat(Member.sameParticipants(List.of(BANK), List.of(BANK, SHOP))).isFalse();
        assertThat(Member.sameParticipants(List.of(BANK, SHOP), List.of(SHOP))).isFalse();
        assertThat(Member.sameParticipants(List.of(BANK, SHOP), List.of(other, SHOP)))
                .isFalse();
        assertThat(Member.sameParticipants(List.of(BANK, BANK), List.of(BANK, SHOP)))
                .isFalse();
    }

    @Test
    void withVoteAndWithWorkKeepAllOtherFields() {
        Member full = new Member("p", "http://p", "http://q", Member.DEFAULT_PROTOCOLS, true, "t", 3, null);
        assertThat(full.withVote(Vote.YES))
                .isEqualTo(new Member("p", "http://p", "http://q", Member.DEFAULT_PROTOCOLS, true, "t", 3, Vote.YES));
        assertThat(full.withWork("u", 4))
                .isEqualTo(new Member("p", "http://p", "http://q", Member.DEFAULT_PROTOCOLS, true, "u", 4, null));
    }

    @Test
    void copiesTheProtocolListDefensively() {
        List<Protocol> protocols = new ArrayList<>(List.of(Protocol.TWO_PHASE));
        Member member = new Member("p", "http://p", null, protocols, false, null, null, null);
        protocols.clear();
        assertThat(member.protocols()).containsExactly(Protocol.TWO_PHASE);
    }
}
