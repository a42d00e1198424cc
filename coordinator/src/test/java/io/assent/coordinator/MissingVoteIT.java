package io.assent.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static com.github.tomakehurst.wiremock.client.WireMock.okJson;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.github.tomakehurst.wiremock.client.ResponseDefinitionBuilder;
import io.assent.coordinator.leader.Delivery;
import io.assent.launcher.Ports;
import io.assent.protocol.api.ProblemType;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.web.server.LocalServerPort;

/** A client whose transaction aborts for want of a vote reads what the coordinator knows of the reason. */
class MissingVoteIT extends SingleNodeFixture {

    private final Delivery delivery;

    MissingVoteIT(@LocalServerPort int port, Delivery delivery) {
        super(port);
        this.delivery = delivery;
    }

    /** What endpoints do instead of replying, and what is said of it. */
    private static Map<String, String> troubles() {
        Map<String, String> troubles = new LinkedHashMap<>();
        troubles.put(
                answering("/nobody", aResponse().withStatus(404)), "returned HTTP 404: no participant is listening");
        troubles.put(answering("/secret", aResponse().withStatus(401)), "returned HTTP 401: it was sent no secret");
        troubles.put(answering("/moved", aResponse().withStatus(302)), "returned HTTP 302: redirects are not followed");
        troubles.put(answering("/page", aResponse().withBody("<html>")), "not JSON of the form {\"replies\":[...]}");
        troubles.put(
                answering("/empty", okJson("{\"replies\":[]}")), "returned HTTP 200 without a reply to this message");
        troubles.put(answering("/slow", aResponse().withFixedDelay(60_000)), "has not responded to a request for ");
        troubles.put("http://127.0.0.1:" + Ports.free() + "/", "refused the connection (");
        return troubles;
    }

    private static String answering(String path, ResponseDefinitionBuilder answer) {
        return participant.endpoint(path, answer);
    }

    @Test
    void aVoteThatIsMissingSaysWhatItsEndpointDid() {
        troubles().forEach((endpoint, did) -> {
            String id = commitWith(endpoint);
            String path = "/v1/transactions/" + id;
            advanceToDeadline(id, () -> {
                Api.Reply current = api.get(path);
                assertThat(current.text("/branches/0/vote")).isEqualTo("YES");
                String problem = delivery.obstacle(endpoint);
                assertThat(problem == null ? current.text("/branches/1/lastError") : problem)
                        .contains(did);
            });
            Api.Reply reply = api.post(path + "/commit", "{'await':'DECISION'}").expect(ProblemType.TRANSACTION_ABORTED);
            assertThat(reply.text("/reason/code")).isEqualTo("UNREACHABLE");
            assertThat(reply.text("/reason/branch")).isEqualTo("lost");
            assertThat(reply.text("/reason/message"))
                    .contains("No vote arrived before the deadline. Its endpoint " + endpoint + " ", did);
            assertThat(api.get(path).text("/branches/1/lastError")).startsWith("Its endpoint " + endpoint);
        });
    }

    /** Asks for commit of one branch that votes, and one at this endpoint. */
    private String commitWith(String endpoint) {
        String id = begin();
        api.post(
                        "/v1/transactions/" + id + "/commit",
                        "{'wait':'PT0S','branches':[{'participant':'a','endpoint':'" + participant.endpoint()
                                + "'},{'participant':'lost','endpoint':'" + endpoint + "'}]}")
                .expect(202);
        return id;
    }
}
