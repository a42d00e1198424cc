package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderAnswer;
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

/** {@code POST /v1/transactions/{id}/resolution}. */
@ApiTest
class ResolutionTest {

    private static final String TOLD =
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
        group.answers(new LeaderAnswer.Shown(committed(), false));
    }

    private Transaction committed() {
        return FakeGroup.transaction(
                id, Transaction.State.COMMITTED, Outcome.COMMITTED, null, List.of(FakeGroup.branch("bank-b")));
    }

    private Api.Reply resolve(String body) {
        return api.post("/v1/transactions/" + id + "/resolution", body);
    }

    @Test
    void answersTheTransactionOfWhichABranchIsResolved() {
        Api.Reply reply = resolve(TOLD).expect(200);

        assertThat(reply.text("/outcome")).isEqualTo("COMMITTED");
        assertThat(reply.header("Assent-Leader")).contains(api.url());
        assertThat(group.lastAsked())
                .isEqualTo(new FakeGroup.Asked(
                        "resolve",
                        id,
                        new Group.Resolution(
                                "bank-b", Outcome.ABORTED, "anna", "the disk is gone", "unauthenticated caller"),
                        null));
    }

    @Test
    void everyFieldIsNeeded() {
        assertThat(resolve("").expect(ProblemType.INVALID_REQUEST).body().path("errors"))
                .extracting(error -> error.path("field").asString())
                .containsExactly("branch", "outcome", "by", "reason");
        assertThat(group.asked()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "ABORTED,ROLLED_BACK,outcome",
        "anna,' ',by",
        "anna,x234567890x234567890x234567890x234567890x234567890x2345678901234x,by"
    })
    void refusesAWrongField(String good, String wrong, String field) {
        assertThat(resolve(TOLD.replace(good, wrong))
                        .expect(ProblemType.INVALID_REQUEST)
                        .text("/errors/0/field"))
                .isEqualTo(field);
    }

    @Test
    void whereNothingIsStuckItShowsWhatStands() {
        group.answers(new LeaderAnswer.Refused(RequestRefusal.NOTHING_TO_RESOLVE, committed()));

        Api.Reply refused = resolve(TOLD).expect(ProblemType.NOTHING_TO_RESOLVE);

        assertThat(refused.text("/current/outcome")).isEqualTo("COMMITTED");
        assertThat(refused.text("/detail")).contains("COMMITTED and this branch needs no resolution");
        group.answers(new LeaderAnswer.Refused(
                RequestRefusal.NOTHING_TO_RESOLVE, FakeGroup.transaction(id, Transaction.State.PREPARING, null)));
        assertThat(resolve(TOLD).expect(ProblemType.NOTHING_TO_RESOLVE).text("/detail"))
                .contains("is undecided");
    }

    @Test
    void tellsWhatIsForgottenAndWhatNeverWas() {
        group.answers(LeaderAnswer.Plain.EXPIRED);
        resolve(TOLD).expect(ProblemType.EXPIRED);
        group.answers(LeaderAnswer.Plain.NEVER_ISSUED);
        resolve(TOLD).expect(ProblemType.NOT_FOUND);
        group.answers(LeaderAnswer.Plain.OVERLOADED);
        resolve(TOLD).expect(ProblemType.OVERLOADED);
    }
}
