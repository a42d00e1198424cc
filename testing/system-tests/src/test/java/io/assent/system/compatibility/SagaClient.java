package io.assent.system.compatibility;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Polling;
import io.assent.protocol.api.LraHeaders;
import io.assent.system.Timeouts;
import java.net.URI;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;

/**
 * Sends the requests of an application and of an operator about one saga.
 *
 * @param path the path of the saga's URL, which outlives the coordinator's port
 */
record SagaClient(StoredDataCluster cluster, String path) {

    private static final RestClient HTTP =
            ClusterClient.restClient(Timeouts.REQUEST).build();
    private static final String BASE = "/lra-coordinator/";

    /** Starts a saga with these query parameters. */
    static SagaClient start(StoredDataCluster cluster, String query) {
        String url = HTTP.post()
                .uri(cluster.coordinator().url() + BASE + "start?" + query)
                .retrieve()
                .requiredBody(String.class);
        return new SagaClient(cluster, URI.create(url).getPath());
    }

    SagaClient startNested() {
        return start(cluster, "ParentLRA=" + url());
    }

    void join(String links, String data) {
        HTTP.put()
                .uri(url())
                .header(HttpHeaders.LINK, links)
                .header(LraHeaders.PARTICIPANT_DATA, data)
                .retrieve()
                .toBodilessEntity();
    }

    /** Sends {@code close} or {@code cancel}. */
    void end(String action) {
        HTTP.put().uri(url() + "/" + action).retrieve().toBodilessEntity();
    }

    /** Returns the HTTP status and the body of the response to a status request. */
    String status() {
        return HTTP.get()
                .uri(url() + "/status")
                .exchangeForRequiredValue(
                        (request, response) -> response.getStatusCode().value() + " " + response.bodyTo(String.class));
    }

    void awaitState(String state) {
        Polling.until(path + " is " + state, Timeouts.CONDITION, () -> status().equals("200 " + state));
    }

    /** Returns a field of the summary that an operator sees. */
    @Nullable
    String summary(String field) {
        return cluster.read(operatorPath())
                .path("saga")
                .path(field)
                .stringValueOpt()
                .orElse(null);
    }

    void operate(String action, Map<String, String> body) {
        HTTP.post()
                .uri(cluster.coordinator().url() + operatorPath() + "/" + action)
                .contentType(MediaType.APPLICATION_JSON)
                .body(body)
                .retrieve()
                .toBodilessEntity();
    }

    private String url() {
        return cluster.coordinator().url() + path;
    }

    private String operatorPath() {
        return "/v1/sagas/" + path.substring(BASE.length()).split("-", 2)[0];
    }
}
