package io.assent.system.compatibility;

import static com.github.tomakehurst.wiremock.client.WireMock.anyUrl;
import static com.github.tomakehurst.wiremock.client.WireMock.okJson;
import static com.github.tomakehurst.wiremock.client.WireMock.post;
import static com.github.tomakehurst.wiremock.core.WireMockConfiguration.options;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.tomakehurst.wiremock.WireMockServer;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.coordinator.LocalParticipants;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.message.ReplyBatch;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** Tests that the current SDK works with the coordinator of the last release. */
@FullTierTest
class ReleasedCoordinatorIT {

    private static final int CALLERS = 16;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void transactionsCommitWithLeasesAndInlineCommits() throws IOException {
        try (ServerGroup servers = new ServerGroup(directory);
                ExecutorService callers = Executors.newFixedThreadPool(CALLERS)) {
            Server coordinator = servers.startCoordinator(
                    List.of("-jar", Release.LAST.coordinatorJar().toString()), ReleasedNames.OPTION);
            servers.awaitReady();
            var client = new RestCoordinatorClient(List.of(coordinator.url()), null, TIMEOUT, TIMEOUT);

            Polling.until("the SDK has requested a lease", Timeouts.CONDITION, () -> {
                commitMany(client, callers);
                return hasRespondedToPost(coordinator, "uri:/v1/leases");
            });
            commitMany(client, callers);

            assertLocalBranchCommits(client);
        }
    }

    private static void assertLocalBranchCommits(RestCoordinatorClient client) {
        Deadline until = Deadline.in(TIMEOUT);
        TransactionId id = client.begin(new BeginRequest(null, TIMEOUT.toString(), "local", null, null), until);
        String ack = "{\"replies\":[{\"transaction\":\"" + id + "\",\"branch\":\"own\",\"type\":\"ACK\"}]}";
        WireMockServer endpoint = new WireMockServer(
                options().dynamicPort().bindAddress("127.0.0.1").http2PlainDisabled(true));
        endpoint.stubFor(post(anyUrl()).willReturn(okJson(ack)));
        endpoint.start();
        try {
            String url = "http://127.0.0.1:" + endpoint.port() + "/";
            LocalParticipants local = new LocalParticipants();
            AtomicBoolean deliveredInResponse = new AtomicBoolean();
            local.add("own", url::equals, _ -> {
                deliveredInResponse.set(true);
                return JsonMapper.shared().readValue(ack, ReplyBatch.class);
            });
            client.setLocalParticipants(local);

            assertThat(client.commit(id, List.of(Member.of("own", url).withVote(Vote.YES)), until)
                            .outcome())
                    .isEqualTo("COMMITTED");
            Polling.until(
                    "the branch has acknowledged",
                    Timeouts.CONDITION,
                    () -> client.get(id, Deadline.in(TIMEOUT)).state().equals("COMMITTED"));
            assertThat(deliveredInResponse).isTrue();
        } finally {
            endpoint.stop();
        }
    }

    private static void commitMany(RestCoordinatorClient client, ExecutorService callers) {
        List<CompletableFuture<String>> outcomes = IntStream.range(0, 20 * CALLERS)
                .mapToObj(any -> CompletableFuture.supplyAsync(() -> commit(client), callers))
                .toList();
        assertThat(outcomes).map(CompletableFuture::join).containsOnly("COMMITTED");
    }

    private static String commit(RestCoordinatorClient client) {
        Deadline until = Deadline.in(TIMEOUT);
        TransactionId id = client.begin(new BeginRequest(null, TIMEOUT.toString(), null, null, null), until);
        return String.valueOf(client.commit(id, List.of(), until).outcome());
    }

    private static boolean hasRespondedToPost(Server coordinator, String tag) {
        return PlainHttp.status(coordinator.url() + "/actuator/metrics/http.server.requests?tag=method:POST&tag=" + tag)
                == 200;
    }
}
