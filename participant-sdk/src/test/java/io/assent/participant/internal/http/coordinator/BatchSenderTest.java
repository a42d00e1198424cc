package io.assent.participant.internal.http.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.launcher.HttpServers;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.internal.http.ClientSecurity;
import io.assent.participant.internal.http.WireJson;
import io.assent.protocol.Member;
import io.assent.protocol.api.BatchAnswer;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.BranchRequest;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import io.assent.protocol.api.TransactionView;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests that concurrent requests to a coordinator are sent in batches, and that each caller gets its own response. */
class BatchSenderTest {

    private static final JsonMapper JSON = WireJson.MAPPER;
    private static final int CALLERS = 40;

    private final Executor threads = Executors.newVirtualThreadPerTaskExecutor();
    private final AtomicInteger singleRequests = new AtomicInteger();
    private final List<Integer> batches = new CopyOnWriteArrayList<>();
    private final BatchSender client = new BatchSender(
            new CoordinatorHttp(ClientSecurity.of(null), Duration.ofSeconds(60), Duration.ofSeconds(60)), () -> 0);

    private HttpServer server;
    private volatile CompletableFuture<Boolean> mayRespond = CompletableFuture.completedFuture(true);
    private volatile BatchResponder responder = BatchSenderTest::respondToAll;

    /** Writes the body of a batch response, after its headers have been sent. */
    private interface BatchResponder {
        void respond(List<BatchRequest.Item> items, OutputStream out) throws Exception;
    }

    @BeforeEach
    void start() throws IOException {
        server = HttpServers.onFreePort();
        server.setExecutor(threads);
        server.createContext("/v1/batch", this::batch);
        server.createContext("/v1/transactions", exchange -> {
            singleRequests.incrementAndGet();
            mayRespond.join();
            JsonNode request = JSON.readTree(exchange.getRequestBody());
            byte[] body = JSON.writeValueAsBytes(
                    request.has("name")
                            ? view(request.get("name").asString())
                            : branch(request.get("participant").asString()));
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(201, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void batch(HttpExchange exchange) throws IOException {
        List<BatchRequest.Item> items =
                JSON.readValue(exchange.getRequestBody(), BatchRequest.class).requests();
        batches.add(items.size());
        mayRespond.join();
        exchange.sendResponseHeaders(200, 0);
        try (exchange;
                OutputStream out = exchange.getResponseBody()) {
            out.flush();
            responder.respond(items, out);
        } catch (IOException e) {
            throw e;
        } catch (Exception e) {
            throw new IOException(e);
        }
    }

    private static void respondToAll(List<BatchRequest.Item> items, OutputStream out) throws IOException {
        for (int i = items.size() - 1; i >= 0; i--) {
            writeLine(
                    out,
                    new BatchAnswer(
                            i, 201, null, null, view(items.get(i).begin().name()), null, null, null));
        }
    }

    private static void writeLine(OutputStream out, BatchAnswer answer) throws IOException {
        out.write((JSON.writeValueAsString(answer) + "\n").getBytes(UTF_8));
        out.flush();
    }

    private static TransactionView view(String name) {
        return new TransactionView(
                "id",
                "TWO_PHASE",
                "ACTIVE",
                null,
                null,
                List.of(),
                null,
                name,
                null,
                null,
                List.of(),
                0,
                1,
                null,
                null,
                null);
    }

    private static BranchView branch(String participant) {
        return JSON.convertValue(Map.of("participant", participant, "attempts", 0), BranchView.class);
    }

    private URI url() {
        return HttpServers.urlOf(server);
    }

    private String enlist(String participant) {
        BranchRequest branch = MemberConverter.enlistment(Member.of(participant, "http://127.0.0.1:1"));
        return client.enlist(url(), BatchRequest.Item.enlist("id", branch), Duration.ofMinutes(1))
                .body()
                .participant();
    }

    private String begin(String name) {
        BeginRequest request = new BeginRequest(null, null, name, null, null);
        return client.send(url(), new BatchRequest.Item(null, null, request, null, null))
                .body()
                .name();
    }

    private List<CompletableFuture<String>> beginMany() {
        return sendMany(this::begin);
    }

    /** Withholds all responses until every caller waits, so that the requests overlap on a machine of any speed. */
    private List<CompletableFuture<String>> sendMany(UnaryOperator<String> request) {
        mayRespond = new CompletableFuture<>();
        List<Thread> callers = new CopyOnWriteArrayList<>();
        Executor newThread = task -> callers.add(Thread.ofPlatform().daemon().start(task));
        List<CompletableFuture<String>> results = IntStream.range(0, CALLERS)
                .mapToObj(i -> CompletableFuture.supplyAsync(() -> request.apply("name-" + i), newThread))
                .toList();
        await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(1))
                .until(() -> callers.stream().allMatch(caller -> awaitsResponse(caller) || !caller.isAlive()));
        mayRespond.complete(true);
        return results;
    }

    private static boolean awaitsResponse(Thread caller) {
        return Arrays.stream(caller.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(CompletableFuture.class.getName())
                        && frame.getMethodName().equals("get"));
    }

    private static List<String> names() {
        return IntStream.range(0, CALLERS).mapToObj(i -> "name-" + i).toList();
    }

    private int batchedRequests() {
        return batches.stream().mapToInt(Integer::intValue).sum();
    }

    @Test
    void sendsASingleRequestWithoutBatching() {
        assertThat(begin("one")).isEqualTo("one");
        assertThat(batches).isEmpty();
    }

    @Test
    void concurrentRequestsAreBatchedAndEachCallerGetsItsOwnResponse() {
        for (int round = 0; round < 5; round++) {
            assertThat(beginMany().stream().map(CompletableFuture::join)).isEqualTo(names());
        }
        assertThat(batchedRequests() + singleRequests.get()).isEqualTo(5 * CALLERS);
        assertThat(batches.size())
                .as("requests for %s begins", batchedRequests())
                .isLessThan(batchedRequests());
    }

    @Test
    void concurrentKeyedBeginsAreBatchedAndTellANewTransactionFromAKnownOne() {
        responder = (items, out) -> {
            for (int i = 0; i < items.size(); i++) {
                writeLine(
                        out,
                        new BatchAnswer(i, 200, null, null, view(items.get(i).key()), null, null, null));
            }
        };

        List<String> results = sendMany(key -> {
                    var begun = client.begin(url(), new BeginRequest(null, null, key, null, null), key)
                            .body();
                    assertThat(begun.transaction().name()).isEqualTo(key);
                    return begun.created() ? "created" : "known";
                })
                .stream()
                .map(CompletableFuture::join)
                .toList();

        assertThat(results).filteredOn("known"::equals).isNotEmpty().hasSize(batchedRequests());
        assertThat(results).filteredOn("created"::equals).hasSize(singleRequests.get());
    }

    @Test
    void concurrentEnlistmentsAreBatched() {
        responder = (items, out) -> {
            for (int i = 0; i < items.size(); i++) {
                writeLine(
                        out,
                        new BatchAnswer(
                                i,
                                201,
                                null,
                                null,
                                null,
                                null,
                                null,
                                branch(items.get(i).enlist().participant())));
            }
        };

        assertThat(sendMany(this::enlist).stream().map(CompletableFuture::join)).isEqualTo(names());
        assertThat(batches.size()).isLessThan(batchedRequests());
    }

    @Test
    void slowResponseDoesNotDelayOtherResponsesInTheBatch() {
        CountDownLatch others = new CountDownLatch(CALLERS / 2);
        responder = (items, out) -> {
            for (int i = 0; i < items.size(); i++) {
                if (isSlow(items.get(i))) {
                    continue;
                }
                writeLine(
                        out,
                        new BatchAnswer(
                                i, 201, null, null, view(items.get(i).begin().name()), null, null, null));
            }
            others.await(); // Opens only after the fast requests have received their responses.
            for (int i = 0; i < items.size(); i++) {
                if (isSlow(items.get(i))) {
                    writeLine(
                            out,
                            new BatchAnswer(
                                    i,
                                    201,
                                    null,
                                    null,
                                    view(items.get(i).begin().name()),
                                    null,
                                    null,
                                    null));
                }
            }
        };
        List<CompletableFuture<String>> all = beginMany();
        IntStream.range(0, CALLERS).filter(i -> i % 2 == 0).forEach(i -> {
            all.get(i).join();
            others.countDown();
        });
        assertThat(all.stream().map(CompletableFuture::join)).isEqualTo(names());
    }

    private static boolean isSlow(BatchRequest.Item item) {
        return Integer.parseInt(item.begin().name().substring(5)) % 2 == 1;
    }

    @Test
    void fallsBackToSingleRequestsIfTheCoordinatorHasNoBatchEndpoint() {
        server.removeContext("/v1/batch");
        assertThat(beginMany().stream().map(CompletableFuture::join)).isEqualTo(names());
        assertThat(beginMany().stream().map(CompletableFuture::join)).isEqualTo(names());
        assertThat(singleRequests).hasValue(2 * CALLERS);
    }

    @Test
    void onlyTheRequestMissingFromTheBatchResponseFails() {
        responder = (items, out) -> respondToAll(items.subList(0, items.size() - 1), out);
        List<CompletableFuture<String>> all = beginMany();
        for (CompletableFuture<String> one : all) {
            try {
                assertThat(one.get()).startsWith("name-");
            } catch (ExecutionException e) {
                assertThat(e.getCause()).isInstanceOf(NoResponseException.class);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
        assertThat(all.stream().filter(CompletableFuture::isCompletedExceptionally))
                .hasSameSizeAs(batches);
    }

    @Test
    void problemResponsesInABatchThrowTheSameExceptionsAsForSingleRequests() {
        responder = (items, out) -> {
            for (int i = 0; i < items.size(); i++) {
                ProblemType type = i % 2 == 0 ? ProblemType.INVALID_REQUEST : ProblemType.OVERLOADED;
                ProblemView problem = new ProblemView(
                        type.urn(), type.title(), type.status(), "why", null, null, null, null, null, null);
                writeLine(out, new BatchAnswer(i, type.status(), "2", null, null, problem, null, null));
            }
        };
        List<CompletableFuture<String>> all = beginMany();
        all.stream()
                .filter(one -> one.handle((name, failure) -> failure != null).join())
                .forEach(one -> assertThatThrownBy(one::get)
                        .cause()
                        .isInstanceOfAny(CoordinatorRefusedException.class, NoResponseException.class));
        assertThat(all.stream().filter(CompletableFuture::isCompletedExceptionally))
                .hasSize(batchedRequests());
    }

    @Test
    void htmlResponseFailsItsBatchButNotLaterRequests() {
        responder = (items, out) -> out.write("<html>Please sign in</html>\n".getBytes(UTF_8));
        List<Throwable> failures = new ArrayList<>();
        for (int round = 0; round < 5; round++) {
            beginMany().stream()
                    .map(one -> one.handle((name, failure) -> failure).join())
                    .filter(Objects::nonNull)
                    .forEach(failure -> failures.add(failure.getCause()));
        }
        assertThat(failures).hasSize(batchedRequests()).hasOnlyElementsOfType(NoResponseException.class);

        responder = BatchSenderTest::respondToAll;
        assertThat(beginMany().stream().map(CompletableFuture::join)).isEqualTo(names());
    }
}
