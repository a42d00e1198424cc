package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** A client of one node's LRA routes. It addresses a saga by the last segment of its URL, as the SDK does. */
record Lra(Api api) {

    static final String BASE = "/lra-coordinator";
    static final Duration TIMEOUT = Duration.ofSeconds(90);

    static String pathOf(String saga) {
        return URI.create(saga).getPath();
    }

    /** Returns the path of a saga in the operator's API. */
    static String viewPathOf(String saga) {
        return "/v1/sagas/" + pathOf(saga).substring(BASE.length() + 1).split("-", 2)[0];
    }

    /** Starts a saga, and returns its URL. */
    String start(String query) {
        return api.post(BASE + "/start?" + query, "").expect(201).response().body();
    }

    /** Starts a nested saga. Like Quarkus, it encodes the parent twice. */
    String nest(String parent) {
        return start("ParentLRA="
                + URLEncoder.encode(URLEncoder.encode(parent, StandardCharsets.UTF_8), StandardCharsets.UTF_8));
    }

    Api.Reply join(String saga, String links) {
        return api.put(pathOf(saga), "", "Link", links);
    }

    Api.Reply put(String saga, String action) {
        return api.put(pathOf(saga) + "/" + action, "");
    }

    Api.Reply status(String saga) {
        return api.get(pathOf(saga) + "/status");
    }

    Api.Reply view(String saga) {
        return api.get(viewPathOf(saga));
    }

    /** Waits until a field of the operator's view has a value. */
    void awaitView(String saga, String pointer, String value) {
        await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .untilAsserted(
                        () -> assertThat(view(saga).expect(200).text(pointer)).isEqualTo(value));
    }

    /** Waits until no callback remains, and asserts the saga's state. */
    void awaitFinished(String saga, String state) {
        awaitView(saga, "/saga/phase", "FINISHED");
        assertThat(status(saga).expect(200).response().body()).isEqualTo(state);
    }
}
