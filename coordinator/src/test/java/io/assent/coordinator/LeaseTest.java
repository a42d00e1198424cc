package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.api.ProblemType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code POST /v1/leases}, which begins transactions in advance, and {@code POST /v1/leases/release}. */
@ApiTest
class LeaseTest {

    private static final String RELEASE = "/v1/leases/release";

    private final FakeGroup group;
    private final Api api;

    LeaseTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    @Test
    void beginsEachTransactionWithTheLeaseAddedToItsTimeout() {
        group.respondWith(
                new LeaderResponse.Shown(FakeGroup.transaction(group.issue(), Transaction.State.ACTIVE, null), true));

        api.post("/v1/leases", "{'begin':{'name':'order','timeout':'2s'},'count':3}")
                .expect(201);

        assertThat(group.requests())
                .map(request -> (Group.Begin) request.argument())
                .hasSize(3)
                .allSatisfy(begin -> {
                    assertThat(begin.timeoutMillis()).isEqualTo(2_500);
                    assertThat(begin.description().name()).isEqualTo("order");
                });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{'count':0}",
                "{'count':257}",
                "{'count':1,'begin':{'timeout':'soon'}}",
                "{'count':1,'begin':{'protocol':'PAXOS_COMMIT'}}"
            })
    void rejectsAnInvalidLeaseRequestWithoutBeginningAnyTransaction(String body) {
        api.post("/v1/leases", body).expect(ProblemType.INVALID_REQUEST);

        assertThat(group.requests()).isEmpty();
    }

    @Test
    void returns429WhenTheLeaderIsOverloaded() {
        group.respondWith(LeaderResponse.Plain.OVERLOADED);

        api.post("/v1/leases", "{'count':2}").expect(ProblemType.OVERLOADED);
    }

    @Test
    void rejectsAnInvalidReleaseRequestWithoutReleasingAnyTransaction() {
        api.post(RELEASE, "{'transactions':[]}").expect(ProblemType.INVALID_REQUEST);
        api.post(RELEASE, "{'transactions':['" + group.issue() + "',null]}").expect(ProblemType.MALFORMED_ID);

        assertThat(group.requests()).isEmpty();
    }
}
