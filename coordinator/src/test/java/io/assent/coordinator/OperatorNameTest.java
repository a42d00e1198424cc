package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.Outcome;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.test.context.TestPropertySource;

/** Tests that an authenticated operator can resolve a branch only under their own name. */
@ApiTest
@TestPropertySource(
        properties = {
            "assent.security.clients[0].name=anna",
            "assent.security.clients[0].secret=" + OperatorNameTest.SECRET,
            "assent.security.clients[0].roles=OPERATOR"
        })
@SystemTest
class OperatorNameTest {

    static final String SECRET = "0123456789abcdef0123456789abcdef";

    private final FakeGroup group;
    private final Api api;
    private TransactionId id;

    OperatorNameTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    @BeforeEach
    void committed() {
        id = group.issue();
        group.respondWith(new LeaderResponse.Shown(
                FakeGroup.transaction(
                        id, Transaction.State.COMMITTED, Outcome.COMMITTED, null, List.of(FakeGroup.branch("bank-b"))),
                false));
    }

    private Api.Reply resolve(String by) {
        return api.post(
                "/v1/transactions/" + id + "/resolution",
                "{'branch':'bank-b','outcome':'ABORTED','reason':'the disk is gone'" + by + "}",
                "Authorization",
                "Bearer " + SECRET);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ",'by':null", ",'by':''", ",'by':'anna'"})
    void resolutionDefaultsToTheNameOfTheAuthenticatedOperator(String by) {
        resolve(by).expect(200);

        assertThat(group.lastRequest().argument())
                .isEqualTo(new Group.Resolution("bank-b", Outcome.ABORTED, "anna", "the disk is gone", "anna", null));
    }

    @Test
    void rejectsAResolutionUnderAnotherOperatorsName() {
        Api.Reply refused = resolve(",'by':'berta'").expect(ProblemType.INVALID_REQUEST);

        assertThat(refused.text("/errors/0/field")).isEqualTo("by");
        assertThat(refused.text("/errors/0/message")).startsWith("must be \"anna\"");
        assertThat(group.requests()).isEmpty();
    }
}
