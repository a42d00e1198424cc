package io.assent.participant.internal.http;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static com.github.tomakehurst.wiremock.client.WireMock.any;
import static com.github.tomakehurst.wiremock.client.WireMock.anyUrl;
import static com.github.tomakehurst.wiremock.core.WireMockConfiguration.wireMockConfig;

import com.github.tomakehurst.wiremock.WireMockServer;
import com.github.tomakehurst.wiremock.client.ResponseDefinitionBuilder;
import com.github.tomakehurst.wiremock.stubbing.Scenario;
import com.github.tomakehurst.wiremock.stubbing.ServeEvent;
import com.github.tomakehurst.wiremock.verification.LoggedRequest;
import java.util.Comparator;
import java.util.List;

/** An HTTP server that acts as a called service. It records requests and sends stubbed responses. */
public final class StubService implements AutoCloseable {

    private final WireMockServer server = new WireMockServer(
            wireMockConfig().dynamicPort().bindAddress("127.0.0.1").http2PlainDisabled(true));
    private final int port;

    public StubService() {
        server.start();
        port = server.port();
    }

    public String url() {
        return "http://127.0.0.1:" + port;
    }

    /** Clears the recorded calls, and sends these responses in order. The last response repeats. */
    public void respond(ResponseDefinitionBuilder... responses) {
        server.resetAll();
        for (int i = 0; i < responses.length; i++) {
            String state = i == 0 ? Scenario.STARTED : "after " + i;
            String next = i == responses.length - 1 ? state : "after " + (i + 1);
            server.stubFor(any(anyUrl())
                    .inScenario("answers")
                    .whenScenarioStateIs(state)
                    .willSetStateTo(next)
                    .willReturn(responses[i]));
        }
    }

    /** Responds to each call with 200 and the next of these {@code Assent-Branch} fields. */
    public void respondWithBranches(String... fields) {
        ResponseDefinitionBuilder[] responses = new ResponseDefinitionBuilder[fields.length];
        for (int i = 0; i < fields.length; i++) {
            responses[i] = ok(fields[i]);
        }
        respond(responses);
    }

    /** Responds to each call with 200 and no {@code Assent-Branch} field. */
    public void respondWithoutBranches() {
        respond(aResponse().withStatus(200));
    }

    public static ResponseDefinitionBuilder ok(String... branchLines) {
        return aResponse().withStatus(200).withBody("done").withHeader("Assent-Branch", branchLines);
    }

    public List<LoggedRequest> calls() {
        return server.getAllServeEvents().reversed().stream()
                .map(ServeEvent::getRequest)
                .sorted(Comparator.comparing(LoggedRequest::getLoggedDate))
                .toList();
    }

    @Override
    public void close() {
        server.stop();
    }
}
