package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Outcome;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.test.context.TestPropertySource;

/** Tests who may abort a transaction as an operator, and under which name. Each secret starts with its client's name. */
@ApiTest
@TestPropertySource(
        properties = {
            "assent.security.clients[0].name=anna",
            "assent.security.clients[0].secret=anna" + OperatorAbortTest.SECRET,
            "assent.security.clients[0].roles=OPERATOR",
            "assent.security.clients[1].name=both",
            "assent.security.clients[1].secret=both" + OperatorAbortTest.SECRET,
            "assent.security.clients[1].roles=OPERATOR,INITIATOR",
            "assent.security.clients[2].name=shop",
            "assent.security.clients[2].secret=shop" + OperatorAbortTest.SECRET,
            "assent.security.clients[2].roles=INITIATOR",
            "assent.security.clients[3].name=viewer",
            "assent.security.clients[3].secret=viewer" + OperatorAbortTest.SECRET,
            "assent.security.clients[3].roles=VIEWER"
        })
@SystemTest
class OperatorAbortTest {

    static final String SECRET = "-0123456789abcdef0123456789abcdef";

    private final FakeGroup group;
    private final Api api;
    private TransactionId id;

    OperatorAbortTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    @BeforeEach
    void aborts() {
        id = group.issue();
        respondWith(new AbortReason(AbortReason.Code.OPERATOR, null, "Aborted by carl: hung"));
    }

    private void respondWith(AbortReason reason) {
        group.respondWith(new LeaderResponse.Shown(
                FakeGroup.transaction(
                        id, Transaction.State.ABORTED, Outcome.ABORTED, reason, List.of(FakeGroup.branch("bank-b"))),
                false));
    }

    private Api.Reply post(String client, String path, String body) {
        return api.post(path, body, "Authorization", "Bearer " + client + SECRET);
    }

    private Api.Reply abort(String client, String body) {
        return post(client, "/v1/transactions/" + id + "/abort", body);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            anna | ""                                  | OPERATOR  | Aborted by anna
            anna | {'message':'stuck','operator':false} | OPERATOR  | Aborted by anna: stuck
            both | {'message':'stuck','operator':true}  | OPERATOR  | Aborted by both: stuck
            both | {'message':'failed'}                 | INITIATOR | failed
            """)
    void recordsTheOperatorUnlessTheCallerActsAsAnInitiator(
            String client, String body, AbortReason.Code code, String message) {
        AbortReason reason = new AbortReason(code, null, message);
        respondWith(reason);

        assertThat(abort(client, body).expect(200).text("/branches/0/participant"))
                .isEqualTo("bank-b");

        assertThat(group.lastRequest().argument()).isEqualTo(reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'by':'berta'}", "{'branches':[]}", "{'deadlock':true}"})
    void rejectsAnotherNameAndTheFieldsOfAService(String body) {
        abort("anna", body).expect(ProblemType.INVALID_REQUEST);

        assertThat(group.requests()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'by':'shop'}", "{'operator':true}"})
    void anInitiatorCannotAbortAsAnOperator(String body) {
        abort("shop", body).expect(ProblemType.FORBIDDEN);

        assertThat(group.requests()).isEmpty();
    }

    @Test
    void aSecondOperatorLearnsWhoWasFirst() {
        assertThat(abort("anna", "").expect(ProblemType.TRANSACTION_ABORTED).text("/detail"))
                .contains("Aborted by carl: hung", "nothing was changed");
    }

    @Test
    void refusesATransactionThatHasAbortedForAnotherReason() {
        respondWith(AbortReason.of(AbortReason.Code.TIMEOUT));

        assertThat(abort("anna", "").expect(ProblemType.TRANSACTION_ABORTED).text("/detail"))
                .contains("already aborted because of TIMEOUT");
    }

    @ParameterizedTest
    @ValueSource(strings = {"anna", "viewer"})
    void whoeverMayReadAllTransactionsMayLookUpAnyBranch(String client) {
        post(client, "/v1/outcomes/lookup", "{'branches':[{'transaction':'" + id + "','branch':'bank-b'}]}")
                .expect(200);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {'branches':[{'calls':99999999999}]}  | branches[0].calls | is out of range
            {'branches':[{'calls':1,'calls':2}]}  | branches[0]       | has a duplicate key
            """)
    void namesTheNestedValueThatTheParserRejects(String body, String field, String message) {
        Api.Reply reply = abort("shop", body).expect(ProblemType.INVALID_REQUEST);

        assertThat(reply.text("/errors/0/field")).isEqualTo(field);
        assertThat(reply.text("/errors/0/message")).startsWith(message);
    }
}
