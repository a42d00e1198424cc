package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.Outcome;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.test.context.TestPropertySource;

/** Tests the two-person rule, under which a second operator must confirm the resolution of a branch. */
@SystemTest
@ApiTest
@TestPropertySource(
        properties = {
            "assent.security.two-person=true",
            "assent.security.clients[0].name=anna",
            "assent.security.clients[0].secret=anna-" + TwoOperatorsTest.SECRET,
            "assent.security.clients[0].roles=OPERATOR",
            "assent.security.clients[1].name=berta",
            "assent.security.clients[1].secret=berta-" + TwoOperatorsTest.SECRET,
            "assent.security.clients[1].roles=OPERATOR"
        })
class TwoOperatorsTest {

    static final String SECRET = "0123456789abcdef0123456789abcdef";

    private final FakeGroup group;
    private final Api api;
    private TransactionId id;

    TwoOperatorsTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    @BeforeEach
    void issue() {
        id = group.issue();
        stubCommittedTransaction();
    }

    private void stubCommittedTransaction() {
        group.respondWith(new LeaderResponse.Shown(
                FakeGroup.transaction(
                        id, Transaction.State.COMMITTED, Outcome.COMMITTED, null, List.of(FakeGroup.branch("bank-b"))),
                false));
    }

    private Api.Reply resolve(String operator, String outcome) {
        return api.post(
                "/v1/transactions/" + id + "/resolution",
                "{'branch':'bank-b','outcome':'" + outcome + "','reason':'the disk is gone'}",
                "Authorization",
                "Bearer " + operator + "-" + SECRET);
    }

    @Test
    void resolvesABranchOnlyAfterASecondOperatorConfirmsTheSameOutcome() {
        Api.Reply first = resolve("anna", "ABORTED").expect(202);
        assertThat(first.text("/by")).isEqualTo("anna");
        assertThat(Instant.parse(first.text("/confirmBefore"))).isAfter(Instant.now());

        resolve("anna", "ABORTED").expect(202);
        resolve("berta", "COMMITTED").expect(202);
        assertThat(group.requests()).isEmpty();
        Api.Reply pending =
                api.get("/v1/transactions/" + id + "/resolution", "Authorization", "Bearer berta-" + SECRET);
        assertThat(pending.expect(200).text("/pending/0/by")).isEqualTo("anna");
        assertThat(pending.text("/pending/0/reason")).isEqualTo("the disk is gone");
        assertThat(pending.text("/pending/1/outcome")).isEqualTo("COMMITTED");

        assertThat(resolve("berta", "ABORTED").expect(200).text("/outcome")).isEqualTo("COMMITTED");
        assertThat(group.lastRequest().argument())
                .isEqualTo(
                        new Group.Resolution("bank-b", Outcome.ABORTED, "berta", "the disk is gone", "berta", "anna"));

        resolve("berta", "ABORTED").expect(202);
    }

    @Test
    void confirmationCanBeRetriedAfterALeaderChange() {
        resolve("anna", "ABORTED").expect(202);
        group.respondWith(LeaderResponse.Plain.LEADER_CHANGED);
        resolve("berta", "ABORTED").expect(ProblemType.NO_QUORUM);

        stubCommittedTransaction();
        resolve("berta", "ABORTED").expect(200);
    }
}
