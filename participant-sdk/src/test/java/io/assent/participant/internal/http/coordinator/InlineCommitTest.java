package io.assent.participant.internal.http.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.launcher.HttpServers;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.ClientSecurity;
import io.assent.participant.internal.http.WireJson;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.CommitRequest;
import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.Reply;
import io.assent.protocol.message.ReplyBatch;
import io.assent.protocol.message.ReplyForm;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests that an initiator commits its own branch when the commit response says so, against a scripted coordinator. */
@Tag("L11")
class InlineCommitTest {

    private static final String ENDPOINT = "http://127.0.0.1:1/assent";
    private static final TransactionId ID = TransactionId.issue(
            new TransactionId.Birth(0, 1, 1, 1),
            Protocol.TWO_PHASE,
            1,
            new IncarnationKey(new byte[IncarnationKey.LENGTH]));
    private static final List<Member> MEMBERS =
            List.of(Member.of("other", ENDPOINT), Member.of("own", ENDPOINT).withVote(Vote.YES));
    private static final String VIEW = """
            {"id":"t","state":"COMMITTING","outcome":"COMMITTED","branches":[{"participant":"own","state":"PREPARED"}]}""";
    private static final String INTERIM = "{\"request\":0,\"status\":102,\"horizon\":\"h\"}\n";
    private static final String FINAL = "{\"request\":0,\"status\":200,\"transaction\":" + VIEW + "}\n";

    private final AtomicLong nanos = new AtomicLong();
    private final BatchSender sender = new BatchSender(
            new CoordinatorHttp(ClientSecurity.of(null), Duration.ofSeconds(60), Duration.ofSeconds(60)), nanos::get);
    private final LocalParticipants participants = new LocalParticipants();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final List<MessageBatch> received = new CopyOnWriteArrayList<>();
    private final List<BatchRequest.LocalBranch> offers = new CopyOnWriteArrayList<>();
    private final Semaphore inlineCommits = new Semaphore(0);
    private HttpServer server;
    private volatile Supplier<Reply> reply = () -> new Reply.Acknowledged(ID, "own");
    private volatile Coordinator coordinator = Coordinator.CURRENT;

    private enum Coordinator {
        CURRENT,
        FOLLOWER,
        CRASHING,
        BEHIND_A_BUFFER
    }

    @BeforeEach
    void start() throws IOException {
        participants.add("own", ENDPOINT::equals, batch -> {
            events.add("inline");
            received.add(batch);
            inlineCommits.release();
            return new ReplyBatch(List.of(ReplyForm.of(reply.get())));
        });
        server = HttpServers.onFreePort();
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        server.createContext("/v1/batch", this::batch);
        server.createContext("/v1/transactions", exchange -> {
            try (exchange) {
                events.add("plain");
                exchange.sendResponseHeaders(200, 0);
                write(exchange, VIEW);
            }
        });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void batch(HttpExchange exchange) throws IOException {
        try (exchange) {
            BatchRequest batch = WireJson.MAPPER.readValue(exchange.getRequestBody(), BatchRequest.class);
            events.add((batch.requests().isEmpty() ? "" : "commit") + (batch.acknowledgements() == null ? "" : "+ack"));
            batch.requests().forEach(item -> offers.add(item.local()));
            exchange.sendResponseHeaders(200, 0);
            if (!batch.requests().isEmpty()) {
                writeLines(exchange);
            }
        }
    }

    private void writeLines(HttpExchange exchange) throws IOException {
        switch (coordinator) {
            case CURRENT -> {
                write(exchange, INTERIM);
                inlineCommits.acquireUninterruptibly(); // The branch must not wait for the final line.
                write(exchange, FINAL);
            }
            case FOLLOWER -> write(exchange, FINAL);
            case CRASHING -> write(exchange, INTERIM);
            case BEHIND_A_BUFFER -> write(exchange, INTERIM + FINAL);
        }
    }

    private static void write(HttpExchange exchange, String text) throws IOException {
        exchange.getResponseBody().write(text.getBytes(UTF_8));
        exchange.getResponseBody().flush();
    }

    private URI url() {
        return HttpServers.urlOf(server);
    }

    private void commit() {
        BatchRequest.Item item =
                new BatchRequest.Item(ID.toString(), null, null, new CommitRequest(null, null, null), null);
        assertThat(sender.send(url(), item, participants.find(ID, MEMBERS).orElseThrow())
                        .body()
                        .outcome())
                .isEqualTo("COMMITTED");
    }

    @Test
    void newHorizonIsPassedOnOnce() {
        commit();
        commit();

        assertThat(received).extracting(MessageBatch::horizons).containsExactly(List.of("h"), List.of());
        assertThat(received.getFirst().messages().getFirst().type()).isEqualTo("COMMIT");
    }

    @Test
    void nextCommitCarriesTheAcknowledgementAndTheLastIsSentAlone() {
        commit();
        commit();
        assertThat(events).containsExactly("commit", "inline", "commit+ack", "inline");

        nanos.addAndGet(PendingAcknowledgements.MAX_DELAY.toNanos());
        await().atMost(Duration.ofMinutes(1)).until(() -> events.contains("+ack"));

        commit();
        sender.sendAcknowledgements();
        assertThat(events).endsWith("+ack", "commit", "inline", "+ack");
    }

    @Test
    void branchThatDoesNotAcknowledgeIsLeftToTheCoordinator() {
        reply = () -> new Reply.Heuristic(ID, "own", HeuristicKind.ROLLBACK);
        commit();
        reply = () -> {
            throw new IllegalStateException("closed");
        };
        commit();
        sender.sendAcknowledgements();

        assertThat(events).containsExactly("commit", "inline", "plain", "commit", "inline", "plain");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @ExtendWith(OutputCaptureExtension.class)
    void warnsOfTheLocalBranchOnlyIfItHasNotCommitted(boolean fails, CapturedOutput output) {
        if (fails) {
            reply = () -> {
                throw new IllegalStateException("closed");
            };
        }
        Duration timeout = Duration.ofMinutes(1);
        RestCoordinatorClient client = new RestCoordinatorClient(List.of(url()), null, timeout, timeout);
        client.setLocalParticipants(participants);

        client.commit(ID, MEMBERS, Deadline.in(timeout));

        assertThat(events).contains("inline");
        assertThat(output.getAll().contains("may appear later: transaction=t participant=own"))
                .isEqualTo(fails);
    }

    @Test
    void commitsNothingWithoutAnInterimLine() {
        coordinator = Coordinator.FOLLOWER;
        commit();

        assertThat(events).containsExactly("commit");
    }

    @Test
    void responseThatEndsAfterTheInterimLineMustBeRetried() {
        coordinator = Coordinator.CRASHING;

        assertThatThrownBy(this::commit).isInstanceOf(NoResponseException.class);
        assertThat(events).contains("inline");
    }

    @Test
    void responseThatAGatewayBuffersNeverWaitsForTheAcknowledgement() {
        coordinator = Coordinator.BEHIND_A_BUFFER;

        commit();
        commit();

        assertThat(offers).containsOnly(new BatchRequest.LocalBranch("own", true));
        assertThat(events).containsExactly("commit", "inline", "commit+ack", "inline");
    }

    @Test
    void branchOfAnotherInstanceOrWithoutChangesIsNotCommittedInline() {
        assertThat(participants.find(ID, List.of(Member.of("own", "http://127.0.0.1:2/assent"))))
                .isEmpty();
        assertThat(participants.find(ID, List.of(Member.of("own", ENDPOINT).withVote(Vote.READ_ONLY))))
                .isEmpty();
    }
}
