package io.assent.participant.internal.http.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static com.github.tomakehurst.wiremock.client.WireMock.get;
import static io.assent.participant.internal.http.StubCoordinator.TRANSACTION;
import static io.assent.participant.internal.http.StubCoordinator.json;
import static io.assent.participant.internal.http.StubCoordinator.problem;
import static io.assent.participant.internal.http.StubCoordinator.view;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.Deadline;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.http.HttpMethod;

/**
 * Tests that the coordinator client discovers nodes that join or leave the cluster. Two stub coordinators run, and the
 * client is configured with the URL of only the first.
 */
@ExtendWith(OutputCaptureExtension.class)
class NodeDiscoveryTest extends TwoCoordinatorsFixture {

    private static void stubNodeList(StubCoordinator node, Object... urls) {
        List<ClusterView.Node> nodes = Stream.of(urls)
                .map(url -> new ClusterView.Node("n", url.toString(), "UP", null))
                .toList();
        node.server().stubFor(get("/v1/cluster").willReturn(json(200, new ClusterView(nodes, List.of(), "accept"))));
    }

    @Test
    void aRemovedNodeIsNoLongerContactedEvenIfItWasTheLeader() {
        stubNodeList(coordinator, coordinator.url(), second.url());
        client.refreshNodes();
        coordinator.onBegin(json(201, view("ACTIVE", null))
                .withHeader(Headers.LEADER, second.url().toString()));
        client.begin(BEGIN, longDeadline());
        client.begin(BEGIN, longDeadline());
        assertThat(second.requests()).containsExactly("begin");

        stubNodeList(coordinator, coordinator.url());
        client.refreshNodes();
        client.begin(BEGIN, longDeadline());

        assertThat(client.nodes()).containsExactly(coordinator.url());
        assertThat(second.requests()).containsExactly("begin");
    }

    @Test
    void beginWithoutAnIdempotencyKeyEventuallyGoesToTheLeaderOfANewlyAddedGroup() {
        for (StubCoordinator node : List.of(coordinator, second)) {
            node.onBegin(json(201, view("ACTIVE", null))
                    .withHeader(Headers.LEADER, node.url().toString()));
        }
        client.begin(BEGIN, longDeadline());
        ClusterView grown = new ClusterView(
                List.of(
                        new ClusterView.Node("n1", coordinator.url().toString(), "UP", null),
                        new ClusterView.Node("n2", second.url().toString(), "UP", null)),
                List.of(
                        new ClusterView.Group(0, null, "n1", 1, List.of()),
                        new ClusterView.Group(1, null, "n2", 1, List.of())),
                "accept");
        coordinator.server().stubFor(get("/v1/cluster").willReturn(json(200, grown)));

        for (int refresh = 0; refresh < 64 && second.requests().isEmpty(); refresh++) {
            client.refreshNodes();
            client.begin(BEGIN, longDeadline());
        }
        client.begin(BEGIN, longDeadline());

        assertThat(second.requests()).containsExactly("begin", "begin");
    }

    @Test
    void usesADiscoveredNodeAndWarnsOnceIfNoConfiguredNodeResponds(CapturedOutput output) {
        stubNodeList(coordinator, coordinator.url(), second.url());
        client.refreshNodes();
        assertThat(client.configurationWarning()).isEmpty();
        coordinator.close();
        stubNodeList(second, second.url());

        client.refreshNodes();
        client.refreshNodes();

        assertThat(client.begin(BEGIN, longDeadline())).isEqualTo(TRANSACTION);
        String warning = client.configurationWarning().orElseThrow();
        assertThat(warning).contains(coordinator.url().toString(), "restart", "assent.coordinators=" + second.url());
        assertThat(output.getAll()).containsOnlyOnce(warning);

        second.close();
        client.refreshNodes();

        assertThat(client.configurationWarning()).as("when no node responds").isEmpty();
        assertThat(client.nodes()).contains(second.url());
    }

    /** An expired deadline permits one attempt, as does one that a connect timeout uses up. */
    @Test
    void requestAboutASagaReachesADiscoveredNode() {
        stubNodeList(coordinator, coordinator.url(), second.url());
        client.refreshNodes();
        coordinator.close();
        second.server()
                .stubFor(get("/lra-coordinator/trip/status")
                        .willReturn(aResponse().withBody("Active")));

        TextRequests.Reply reply = client.textRequests(InitiatorFixture.TIMEOUT)
                .send(new TextRequests.Request(HttpMethod.GET, "/lra-coordinator/trip/status", Map.of(), true));

        assertThat(reply.body()).isEqualTo("Active");
    }

    @Test
    void anUnreachableAddressIsTriedLast() {
        stubNodeList(coordinator, coordinator.url(), second.url());
        client.refreshNodes();
        coordinator.close();
        client.begin(BEGIN, longDeadline());

        assertThat(client.begin(BEGIN, Deadline.in(Duration.ZERO))).isEqualTo(TRANSACTION);
    }

    @Test
    void aLeaderIsTriedFirstAlthoughItWasUnreachableBefore() {
        CoordinatorDirectory known = new CoordinatorDirectory(List.of(coordinator.url(), second.url()));
        known.recordReachable(second.url(), false);
        known.recordLeader(0, second.url());

        assertThat(known.inOrder(0)).containsExactly(second.url(), coordinator.url());
    }

    @Test
    void configuredNodeThatRespondsWith401CausesNoUnreachableWarning() {
        stubNodeList(coordinator, coordinator.url(), second.url());
        stubNodeList(second, coordinator.url(), second.url());
        client.refreshNodes();
        coordinator.onAnything(problem(ProblemType.UNAUTHENTICATED));

        client.refreshNodes();

        assertThat(client.configurationWarning()).isEmpty();
        assertThat(client.nodes()).contains(second.url());
    }

    @Test
    void mergesTheNodeListsOfAllCoordinatorsAndIgnoresInvalidUrls() {
        stubNodeList(coordinator, "http://127.0.0.1:1/", "null", "not a URL", "ftp://127.0.0.1:1");
        stubNodeList(second, second.url());

        both.refreshNodes();

        assertThat(both.nodes())
                .map(Object::toString)
                .containsExactly(coordinator.url().toString(), second.url().toString(), "http://127.0.0.1:1");
        assertThat(both.contact()).as("the basis of the health status").isEqualTo(ContactStatus.NONE);
    }
}
