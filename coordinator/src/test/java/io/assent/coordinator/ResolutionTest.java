package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.Outcome;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code POST /v1/transactions/{id}/resolution}, through which an operator resolves a stuck branch. */
@ApiTest
class ResolutionTest {

    private static final String BODY =
            "{'branch':'bank-b','outcome':'ABORTED','by':'anna','reason':'the disk is gone'}";

    private final FakeGroup group;
    private final Api api;
    private TransactionId id;

    ResolutionTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    @BeforeEach
    void issue() {
        id = group.issue();
        group.respondWith(new LeaderResponse.Shown(committed(), false));
    }

    private Transaction committed() {
        return FakeGroup.transaction(
                id, Transaction.State.COMMITTED, Outcome.COMMITTED, null, List.of(FakeGroup.branch("bank-b")));
    }

    private Api.Reply resolve(String body) {
        return api.post("/v1/transactions/" + id + "/resolution", body);
    }

    @Test
    void passesTheResolutionToTheLeaderAndReturnsTheTransaction() {
        Api.Reply reply = resolve(BODY).expect(200);

        assertThat(reply.text("/outcome")).isEqualTo("COMMITTED");
        assertThat(reply.header("Assent-Leader")).contains(api.url());
        assertThat(group.lastRequest())
                .isEqualTo(new FakeGroup.Request(
                        "resolve",
                        id,
                        new Group.Resolution(
                                "bank-b", Outcome.ABORTED, "anna", "the disk is gone", "unauthenticated caller", null),
                        null));
    }

    @Test
    void requiresBranchOutcomeOperatorAndReason() {
        assertThat(resolve("").expect(ProblemType.INVALID_REQUEST).body().path("errors"))
                .extracting(error -> error.path("field").asString())
                .containsExactly("branch", "outcome", "by", "reason");
        assertThat(group.requests()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "ABORTED,ROLLED_BACK,outcome",
        "anna,' ',by",
        "anna,x234567890x234567890x234567890x234567890x234567890x2345678901234x,by"
    })
    void rejectsAndNamesAnInvalidField(String good, String wrong, String field) {
        assertThat(resolve(BODY.replace(good, wrong))
                        .expect(ProblemType.INVALID_REQUEST)
                        .text("/errors/0/field"))
                .isEqualTo(field);
    }

    @Test
    void rejectsResolvingABranchThatIsNotStuckAndShowsTheCurrentState() {
        group.respondWith(new LeaderResponse.Rejected(RequestRefusal.NOTHING_TO_RESOLVE, committed()));

        Api.Reply refused = resolve(BODY).expect(ProblemType.NOTHING_TO_RESOLVE);

        assertThat(refused.text("/current/outcome")).isEqualTo("COMMITTED");
        assertThat(refused.text("/detail")).contains("COMMITTED and this branch needs no resolution");
        group.respondWith(new LeaderResponse.Rejected(
                RequestRefusal.NOTHING_TO_RESOLVE, FakeGroup.transaction(id, Transaction.State.PREPARING, null)));
        assertThat(resolve(BODY).expect(ProblemType.NOTHING_TO_RESOLVE).text("/detail"))
                .contains("is undecided");
    }

    @Test
    void reportsAnExpiredTransactionANeverIssuedIdAndOverloadAsDistinctErrors() {
        group.respondWith(LeaderResponse.Plain.EXPIRED);
        resolve(BODY).expect(ProblemType.EXPIRED);
        group.respondWith(LeaderResponse.Plain.NEVER_ISSUED);
        resolve(BODY).expect(ProblemType.NOT_FOUND);
        group.respondWith(LeaderResponse.Plain.OVERLOADED);
        resolve(BODY).expect(ProblemType.OVERLOADED);
    }
}
