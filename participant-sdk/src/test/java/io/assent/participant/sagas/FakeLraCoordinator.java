package io.assent.participant.sagas;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.launcher.HttpServers;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.api.LraHeaders;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * A minimal LRA coordinator. It sends one round of callbacks when a saga ends, and lets a test send others. Its path
 * {@code /echo} returns the saga header of the request, {@code /broken} status 500, and {@code /truncated} an incomplete
 * body.
 */
final class FakeLraCoordinator implements AutoCloseable {

    static final String SECRET = "the-secret-of-the-stub-coordinator";

    private static final Answer UNKNOWN = new Answer(404, "The saga is unknown.");

    private final HttpServer server = HttpServers.onFreePort();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** The header with which the latest response has confirmed its callback, or the empty string. */
    volatile String lastConfirmation = "";

    /** What runs before each of the next sagas starts. */
    final Queue<Runnable> beforeStart = new ConcurrentLinkedQueue<>();

    final List<String> resumptionReports = new CopyOnWriteArrayList<>();

    private final List<Lra> sagas = new CopyOnWriteArrayList<>();

    /** The query of each link's compensation. */
    private final Map<String, String> queries = new ConcurrentHashMap<>();

    /** One saga. Each link is the URL below which the callbacks of a step are. */
    static final class Lra {
        final String url;
        final String query;
        final List<String> links = new CopyOnWriteArrayList<>();
        final Map<String, String> data = new ConcurrentHashMap<>();
        final AtomicInteger statusRequests = new AtomicInteger();
        volatile String status = "Active";

        /** If set, the status of every response about the saga. */
        volatile int rejection;

        /** Whether a rejection with 404 comes from a proxy, instead of reporting the saga as forgotten. */
        volatile boolean behindProxy;

        /** If not zero, the status of a strict close. A release without that route responds with 404. */
        volatile int strictCloseRejection;

        volatile String reason = "";

        Lra(String url, String query) {
            this.url = url;
            this.query = query;
        }
    }

    private record Answer(int status, String body, String type) {

        Answer(int status, String body) {
            this(status, body, "text/plain");
        }

        static Answer problem(int status, String detail) {
            return new Answer(
                    status,
                    "{\"type\":\"about:blank\",\"title\":\"Error\",\"status\":" + status + ",\"detail\":\"" + detail
                            + "\"}",
                    "application/problem+json");
        }
    }

    /** The pages with which a proxy responds to the next requests, which do not reach the coordinator. */
    private final Queue<Answer> proxyPages = new ConcurrentLinkedQueue<>();

    FakeLraCoordinator() throws IOException {
        server.setExecutor(threads);
        server.createContext("/lra-coordinator/", exchange -> respond(exchange, handle(exchange)));
        server.createContext(
                "/echo",
                exchange -> respond(
                        exchange,
                        new Answer(
                                200, String.valueOf(exchange.getRequestHeaders().get(SagaContext.HEADER)))));
        server.createContext("/v1/resumptions", exchange -> {
            resumptionReports.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            respond(exchange, new Answer(200, "{\"retentionMillis\":1}", "application/json"));
        });
        server.createContext("/broken", exchange -> respond(exchange, new Answer(500, "broken")));
        server.createContext("/truncated", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, 1_000_000);
                exchange.getResponseBody().write(new byte[900_000]);
            }
        });
        server.start();
    }

    String url() {
        return HttpServers.urlOf(server).toString();
    }

    Lra last() {
        return sagas.getLast();
    }

    void respondOnceAsAProxy(int status, String type) {
        proxyPages.add(new Answer(status, status + " page not found", type));
    }

    /** Returns the saga of the current thread. */
    Lra current() {
        String url = Objects.requireNonNull(SagaContext.current()).url();
        return sagas.stream().filter(saga -> saga.url.equals(url)).findFirst().orElseThrow();
    }

    /** Adds an active saga with this URL. */
    Lra add(String url) {
        Lra saga = new Lra(url, "");
        sagas.add(saga);
        return saga;
    }

    /** Deletes a saga, as a coordinator does after the retention period. */
    void forget(Lra saga) {
        sagas.remove(saga);
    }

    /** Returns an ID with the number of the next nested saga, which is only right for the children of a top-level one. */
    private String nestedId(String parent) {
        long number =
                1 + sagas.stream().filter(saga -> saga.url.endsWith(parent)).count();
        String random = UUID.randomUUID().toString().replace("-", "");
        return "0".repeat(12) + random + "-" + number + "-" + random;
    }

    private Answer handle(HttpExchange exchange) {
        Answer page = proxyPages.poll();
        if (page != null) {
            return page;
        }
        String[] path = exchange.getRequestURI().getPath().split("/", -1);
        if (path[2].equals("start")) {
            Optional.ofNullable(beforeStart.poll()).ifPresent(Runnable::run);
            String query = exchange.getRequestURI().getRawQuery();
            String parent = query.contains("ParentLRA") ? "?" + query.substring(query.indexOf("ParentLRA")) : "";
            Lra saga = new Lra(
                    url() + "/lra-coordinator/" + (parent.isEmpty() ? UUID.randomUUID() : nestedId(parent)) + parent,
                    query);
            sagas.add(saga);
            return new Answer(201, saga.url);
        }
        return sagas.stream()
                .filter(saga -> SagaContext.of(saga.url).id().equals(path[2]))
                .findFirst()
                .map(saga -> saga.rejection != 0
                        ? saga.rejection == 404 && !saga.behindProxy
                                ? UNKNOWN
                                : Answer.problem(saga.rejection, "Sign in")
                        : checkReceipts(saga, exchange).orElseGet(() -> switch (path.length == 3 ? "join" : path[3]) {
                            case "join" -> join(saga, exchange);
                            case "close" -> end(saga, "Closed", "complete", 404);
                            case "strict-close" -> closeStrictly(saga, exchange);
                            case "cancel" -> {
                                saga.reason = String.valueOf(
                                        exchange.getRequestHeaders().getFirst(LraHeaders.REASON));
                                yield end(saga, "Cancelled", "compensate", 412);
                            }
                            default -> {
                                saga.statusRequests.incrementAndGet();
                                yield new Answer(200, saga.status);
                            }
                        }))
                .orElse(UNKNOWN);
    }

    private Answer join(Lra saga, HttpExchange exchange) {
        String header = exchange.getRequestHeaders().getFirst("Link");
        if (!saga.status.equals("Active")) {
            return new Answer(412, saga.status);
        }
        String link = header.substring(1, header.indexOf("/compensate?"));
        queries.put(link, header.substring(header.indexOf('?'), header.indexOf('>')));
        if (!saga.links.contains(link)) {
            saga.links.add(link);
        }
        String data = exchange.getRequestHeaders().getFirst(LraHeaders.PARTICIPANT_DATA);
        if (!data.isEmpty()) {
            saga.data.put(link, data);
        }
        return new Answer(200, "joined");
    }

    /** Rejects a request whose receipts omit a step of the saga, or of a nested saga that is not cancelled. */
    private Optional<Answer> checkReceipts(Lra saga, HttpExchange exchange) {
        String header = exchange.getRequestHeaders().getFirst(LraHeaders.RECEIPTS);
        return sagas.stream()
                .filter(scope -> header != null
                        && scope.url.contains(SagaContext.of(saga.url).id())
                        && !scope.status.equals("Cancelled"))
                .flatMap(scope -> scope.data.entrySet().stream())
                .filter(step -> header.startsWith(step.getValue().substring(0, 8))
                        && Stream.of(step.getValue().split(" ", -1)).skip(1).noneMatch(header::contains))
                .map(step -> new Answer(409, step.getKey() + "/compensate"))
                .findFirst();
    }

    /** Rejects the request if the saga has a participant without the initiator's token. */
    private Answer closeStrictly(Lra saga, HttpExchange exchange) {
        if (saga.strictCloseRejection != 0) {
            return Answer.problem(saga.strictCloseRejection, "No such route.");
        }
        String token =
                exchange.getRequestHeaders().getFirst(LraHeaders.RECEIPTS).substring(0, 8);
        return saga.links.stream()
                .filter(link -> !saga.data.getOrDefault(link, "").startsWith(token))
                .map(link -> new Answer(409, link + "/compensate"))
                .findFirst()
                .orElseGet(() -> end(saga, "Closed", "complete", 404));
    }

    private Answer end(Lra saga, String outcome, String relation, int rejection) {
        if (saga.status.equals("Active")) {
            saga.status = outcome;
            saga.links.reversed().forEach(link -> call(saga.url, link, relation));
        }
        return new Answer(saga.status.equals(outcome) ? 200 : rejection, saga.status);
    }

    /** Sends a callback for the saga's first step, and returns the status and the body. */
    String call(Lra saga, String relation) {
        return call(saga.url, saga.links.getFirst(), relation);
    }

    String call(String saga, String link, String relation) {
        return send(
                relation.equals("forget") ? "DELETE" : "PUT",
                link + "/" + relation + (relation.equals("compensate") ? queries.getOrDefault(link, "") : ""),
                SagaContext.HEADER,
                saga,
                "Authorization",
                "Bearer " + SECRET);
    }

    /** Sends a request without a body, and returns the status and the body. */
    String send(String method, String url, String... headers) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .headers(headers)
                .build();
        HttpResponse<String> response =
                http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
        lastConfirmation = response.headers().firstValue("Assent-Callback").orElse("");
        return (response.statusCode() + " " + response.body()).strip();
    }

    private static void respond(HttpExchange exchange, Answer answer) throws IOException {
        byte[] body = answer.body().getBytes(StandardCharsets.UTF_8);
        try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", answer.type());
            exchange.sendResponseHeaders(answer.status(), body.length);
            exchange.getResponseBody().write(body);
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
        http.shutdownNow();
    }
}
