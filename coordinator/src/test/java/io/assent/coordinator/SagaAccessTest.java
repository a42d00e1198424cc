package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.routing.ClusterLayout;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.LraHeaders;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.cluster.Placement;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.TestPropertySource;

/**
 * Tests the cluster version, the view of the cluster and the permissions that sagas require, with anonymous LRA clients
 * and two operators.
 */
@ApiTest
@TestPropertySource(
        properties = {
            "assent.lra.url=http://127.0.0.1:0/lra-coordinator",
            "assent.lra.anonymous=true",
            "assent.security.two-person=true",
            "assent.security.participant-secret=participants-" + SagaAccessTest.SECRET,
            "assent.security.participant-secret-hosts=127.0.0.1",
            "assent.security.clients[0].name=anna",
            "assent.security.clients[0].secret=anna-" + SagaAccessTest.SECRET,
            "assent.security.clients[0].roles=OPERATOR",
            "assent.security.clients[1].name=berta",
            "assent.security.clients[1].secret=berta-" + SagaAccessTest.SECRET,
            "assent.security.clients[1].roles=OPERATOR",
            "assent.security.clients[2].name=hotel",
            "assent.security.clients[2].secret=hotel-" + SagaAccessTest.SECRET,
            "assent.security.clients[2].roles=PARTICIPANT",
            "assent.security.clients[2].participants=hotel",
            "assent.security.clients[3].name=airline",
            "assent.security.clients[3].secret=airline-" + SagaAccessTest.SECRET,
            "assent.security.clients[3].roles=PARTICIPANT",
            "assent.security.clients[3].participants=airline"
        })
@SystemTest
class SagaAccessTest {

    static final String SECRET = "0123456789abcdef0123456789abcdef";

    private final Api api;
    private final Lra lra;
    private final LraParticipant shop = new LraParticipant();

    SagaAccessTest(Api api) {
        this.api = api;
        this.lra = new Lra(api);
    }

    @AfterEach
    void stopParticipant() {
        shop.close();
    }

    private static String[] as(String client) {
        return new String[] {"Authorization", "Bearer " + client + "-" + SECRET};
    }

    private String start() {
        return lra.start("");
    }

    private void awaitState(String saga, String state) {
        await().atMost(Lra.TIMEOUT)
                .until(() -> lra.status(saga).response().body().equals(state));
    }

    @Test
    void nodeThatHasNotJoinedYetDoesNotDenyASagaOfAnUnknownGroup(@Autowired ClusterLayout layout) {
        String saga = Lra.BASE + "/0001" + "0".repeat(40) + "-0-" + "0".repeat(32);
        Catalog joined = layout.catalog();
        ClusterNode other = new ClusterNode("n2", "n2", null, null, null, ClusterNode.State.ACTIVE);

        layout.adopt(Placement.initial(List.of(other), 1, 1));
        try {
            lra.put(saga, "close").expect(ProblemType.NOT_READY);
            api.get(Lra.viewPathOf(saga), as("anna")).expect(ProblemType.NOT_READY);
        } finally {
            layout.adopt(joined);
        }

        lra.put(saga, "close").expect(412);
        api.get(Lra.viewPathOf(saga), as("anna")).expect(ProblemType.SAGA_NOT_FOUND);
    }

    @Test
    void anonymousCallerCanRunASagaButCannotListOrOperateSagas() {
        String saga = start();

        api.get(Lra.BASE + "/recovery").expect(ProblemType.UNAUTHENTICATED);
        api.get("/v1/sagas").expect(ProblemType.UNAUTHENTICATED);
        api.post(Lra.viewPathOf(saga) + "/cancel", "").expect(ProblemType.UNAUTHENTICATED);
        api.post("/v1/transactions", "").expect(ProblemType.UNAUTHENTICATED);
        lra.put(saga, "close").expect(200);
    }

    @Test
    void participantCanStartOnlyNestedSagas() {
        String saga = start();

        api.post(Lra.BASE + "/start", "", as("hotel")).expect(ProblemType.FORBIDDEN);
        api.post(Lra.BASE + "/start?ParentLRA=" + saga, "", as("hotel")).expect(201);
    }

    @Test
    void onlyAParticipantsOwnLinkToTheSdkReceivesCredentials() {
        String saga = start();
        String own = shop.links("assent/v1/sagas/hotel/room", "compensate");
        lra.join(saga, own).expect(ProblemType.FORBIDDEN);
        api.put(Lra.pathOf(saga), own.replace("hotel", "airline"), as("hotel")).expect(ProblemType.FORBIDDEN);
        api.put(Lra.pathOf(saga), own, as("hotel")).expect(200);
        lra.join(saga, shop.links("foreign", "compensate")).expect(200);

        lra.put(saga, "cancel").expect(200);

        awaitState(saga, "Cancelled");
        assertThat(shop.calls().getFirst().headers()).doesNotContainKeys("Authorization", Headers.ENDPOINT_SIGNATURE);
        assertThat(shop.calls().getLast().headers()).containsKeys("Authorization", Headers.ENDPOINT_SIGNATURE);
    }

    @Test
    @Tag("S16")
    void participantCannotKeepAnotherOnesStepFromBeingCompensated() {
        String saga = start();
        String room = shop.links("assent/v1/sagas/hotel/room", "compensate");
        String recovery = api.put(Lra.pathOf(saga), room, as("hotel"))
                .expect(200)
                .response()
                .body();

        for (String[] other : List.of(as("airline"), new String[0])) {
            api.put(Lra.pathOf(saga) + "/remove", room, other).expect(ProblemType.FORBIDDEN);
            api.put(Lra.pathOf(saga) + "/remove", recovery, other).expect(ProblemType.FORBIDDEN);
            api.put(Lra.pathOf(recovery), shop.links("elsewhere", "compensate"), other)
                    .expect(ProblemType.FORBIDDEN);
            api.get(Lra.pathOf(recovery), other).expect(ProblemType.FORBIDDEN);
        }
        api.put(Lra.pathOf(saga) + "/cancel", "", LraHeaders.PARTICIPANT_LINK, room)
                .expect(ProblemType.FORBIDDEN);
        api.put(Lra.pathOf(recovery), room, as("hotel")).expect(200);
        lra.put(saga, "cancel").expect(200);

        awaitState(saga, "Cancelled");
        assertThat(shop.calls()).singleElement().asString().contains("hotel/room/compensate");
    }

    @Test
    void settlementTakesEffectOnlyAfterASecondOperatorConfirmsIt() {
        String saga = start();
        shop.respond("/room/compensate", 409, "");
        lra.join(saga, shop.links("room", "compensate")).expect(200);
        lra.put(saga, "cancel").expect(200);
        awaitState(saga, "FailedToCancel");
        String settle = Lra.viewPathOf(saga) + "/settle";
        String body = "{'step':1,'reason':'Refunded'}";

        api.post(settle, body, as("anna")).expect(202);
        api.post(settle, body, as("anna")).expect(202);

        assertThat(api.post(settle, body, as("berta")).expect(200).text("/saga/state"))
                .isEqualTo("CANCELLED");
    }
}
