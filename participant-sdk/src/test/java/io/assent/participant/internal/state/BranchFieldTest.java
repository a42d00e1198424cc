package io.assent.participant.internal.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.Vote;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how the headers {@code Assent-Branch} and {@code Assent-Branches} are written and parsed. */
class BranchFieldTest {

    private static final BranchMember FULL = new BranchMember(
            new Member(
                    "bank-a",
                    "http://127.0.0.1:8091/assent/v1/branches",
                    "http://127.0.0.1:8090/assent/v1/branches",
                    List.of(Protocol.TWO_PHASE, Protocol.THREE_PHASE),
                    true,
                    "k3",
                    2,
                    Vote.READ_ONLY),
            3);

    @Test
    void writesBranchesAsAStructuredHeaderList() {
        assertThat(BranchField.write(List.of(FULL, BranchMember.of(Member.of("b", "http://b/"))), null))
                .isEqualTo("\"bank-a\";endpoint=\"http://127.0.0.1:8091/assent/v1/branches\""
                        + ";fallback=\"http://127.0.0.1:8090/assent/v1/branches\";protocols=\"TWO_PHASE THREE_PHASE\""
                        + ";token=\"k3\";calls=2;seen=3;one-phase;vote=read-only, \"b\";endpoint=\"http://b/\"");
    }

    @Test
    void branchesSurviveAWriteAndParseRoundTrip() {
        List<BranchMember> members = List.of(FULL, BranchMember.of(Member.of("b", "http://b/")));

        assertThat(BranchField.readAnswer(List.of(BranchField.write(members, null)))
                        .members())
                .isEqualTo(members);
    }

    @Test
    void liveBranchesAreWrittenAndParsedWithTheirTokenAndEndpoint() {
        List<LiveMember> live = List.of(new LiveMember("a", "1", "http://a/"), new LiveMember("b", "2", null));

        assertThat(BranchField.writeLive(live))
                .isEqualTo("\"a\";token=\"1\";endpoint=\"http://a/\", \"b\";token=\"2\"");
        assertThat(BranchField.readLive(List.of(BranchField.writeLive(live)))).isEqualTo(live);
    }

    @Test
    void omitsLiveBranchesThatExceedTheHeaderSizeLimit() {
        assertThat(BranchField.writeLive(List.of(new LiveMember("a", "x".repeat(BranchField.BRANCHES_LIMIT), null))))
                .isEmpty();
    }

    @Test
    void reasonKeepsItsCharactersAndReachesTheCallerWhicheverBranchItNames() {
        List<BranchMember> members =
                List.of(BranchMember.of(Member.of("a", "http://a").withVote(Vote.NO)));

        for (String branch : new String[] {"a", "other", null}) {
            String header =
                    BranchField.write(members, new AbortReason(AbortReason.Code.VOTE_NO, branch, "库存不足, Größe"));

            assertThat(header).contains("reason=\"????, Gr??e\"");
            assertThat(BranchField.readAnswer(List.of(header)).refusal())
                    .isEqualTo(new AbortReason(AbortReason.Code.VOTE_NO, "a", "库存不足, Größe"));
        }
    }
}
