package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.system.PlainHttp;
import io.assent.system.failure.SagaHistory.Acknowledged;
import io.assent.system.failure.SagaHistory.Called;
import io.assent.system.failure.SagaHistory.Joined;
import io.assent.system.failure.SagaHistory.Outcome;
import io.assent.system.failure.SagaHistory.Reported;
import io.assent.system.failure.SagaHistory.Requested;
import io.assent.system.failure.SagaHistory.Scope;
import io.assent.system.failure.SagaHistory.Step;
import io.assent.system.failure.SagaParticipants.Behavior;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The initiator of one saga with random steps and a random end. It sends each LRA request to random nodes until one
 * responds, and adds the responses to the saga's history.
 */
final class RandomSaga {

    private static final String START = "/lra-coordinator/start?ClientID=";

    /** Shorter than the time for which a node holds a request, so that repetitions overtake their originals. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(4);

    private static final Duration RETRY_DELAY = Duration.ofMillis(300);

    private final SagaHistory history;
    private final Random random;
    private final List<Server> nodes;
    private final SagaParticipants participants;
    private final RunHistory log;
    private final long createdAt = System.nanoTime();
    private final Map<Scope, String> urls = new ConcurrentHashMap<>();
    private final Set<String> confirmedBy = ConcurrentHashMap.newKeySet();
    private int steps;
    private volatile boolean abandoned;

    /** A request about a scope. The headers alternate between names and values. */
    private record Request(Scope scope, String method, String path, List<String> headers) {}

    RandomSaga(String name, Random random, List<Server> nodes, SagaParticipants participants, RunHistory log) {
        this.history = new SagaHistory(name);
        this.random = random;
        this.nodes = nodes;
        this.participants = participants;
        this.log = log;
    }

    SagaHistory history() {
        return history;
    }

    /** Returns an upper bound of the time since the saga started. */
    Duration age() {
        return Duration.ofNanos(System.nanoTime() - createdAt);
    }

    /** Runs the saga. A third of the sagas have a short time limit, and half of those are left to it. */
    void run() {
        boolean limited = random.nextInt(3) == 0;
        if (limited) {
            history.add(new Requested(Scope.TOP, Outcome.CANCEL));
        }
        start(Scope.TOP, "&TimeLimit=" + (limited ? 100 + random.nextInt(1_500) : 0));
        join(Scope.TOP, 1);
        if (random.nextInt(3) == 0) {
            runNested();
        }
        join(Scope.TOP, random.nextInt(3));
        abandoned = limited && random.nextBoolean();
        if (!abandoned) {
            end(Scope.TOP, random.nextBoolean() ? Outcome.CLOSE : Outcome.CANCEL);
        }
    }

    /** Closes or cancels a nested saga, or leaves that to its parent. */
    private void runNested() {
        start(Scope.NESTED, "&ParentLRA=" + URLEncoder.encode(url(Scope.TOP), StandardCharsets.UTF_8));
        if (urls.containsKey(Scope.NESTED)) {
            join(Scope.NESTED, 1 + random.nextInt(2));
            int end = random.nextInt(4);
            if (end > 0) {
                end(Scope.NESTED, end == 1 ? Outcome.CANCEL : Outcome.CLOSE);
            }
        }
    }

    private void start(Scope scope, String query) {
        HttpResponse<String> response = send(new Request(Scope.TOP, "POST", START + history.name() + query, List.of()));
        if (response.statusCode() == 201) {
            urls.put(scope, response.body());
        }
        assertThat(urls).as(response.body()).containsKey(Scope.TOP);
    }

    private void join(Scope scope, int count) {
        for (int i = 0; i < count; i++) {
            Step step = new Step(++steps, scope);
            Behavior behavior = random.nextBoolean()
                    ? Behavior.FINISHES
                    : List.of(Behavior.values()).get(random.nextInt(Behavior.values().length));
            String links = participants.add(history, step, behavior);
            if (send(request(scope, "PUT", "", "Link", links)).statusCode() == 200) {
                history.add(new Joined(step));
            }
        }
    }

    private void end(Scope scope, Outcome outcome) {
        history.add(new Requested(scope, outcome));
        String action = "/" + outcome.name().toLowerCase(Locale.ROOT);
        if (send(request(scope, "PUT", action)).statusCode() == 200) {
            history.add(new Acknowledged(scope, outcome));
        }
    }

    /** Returns whether only the time limit can end the saga, and nothing shows yet that it has. */
    boolean awaitsTimeLimit() {
        return abandoned
                && history.all(Called.class).stream()
                        .noneMatch(call -> call.step().scope() == Scope.TOP)
                && history.all(Reported.class).stream()
                        .noneMatch(report -> report.scope() == Scope.TOP && report.implies(Outcome.CANCEL));
    }

    void cancel() {
        end(Scope.TOP, Outcome.CANCEL);
    }

    /** Asks a node for the states of the saga and of its nested saga, and returns whether it has responded. */
    boolean ask(Server node) {
        List<Scope> scopes = Stream.of(Scope.values()).filter(urls::containsKey).toList();
        for (Scope scope : scopes) {
            Optional<HttpResponse<String>> response = sendOnce(node, request(scope, "GET", "/status"));
            if (response.isEmpty() || !response.get().body().matches("Closed|Cancelled")) {
                return response.isPresent();
            }
        }
        confirmedBy.add(node.name());
        return true;
    }

    /** Returns whether the node has reported the final states. */
    boolean isConfirmedBy(Server node) {
        return confirmedBy.contains(node.name());
    }

    private String url(Scope scope) {
        return Objects.requireNonNull(urls.get(scope));
    }

    private Request request(Scope scope, String method, String action, String... headers) {
        return new Request(scope, method, URI.create(url(scope)).getPath() + action, List.of(headers));
    }

    private HttpResponse<String> send(Request request) {
        while (true) {
            Optional<HttpResponse<String>> response = sendOnce(nodes.get(random.nextInt(nodes.size())), request);
            if (response.isPresent()) {
                return response.get();
            }
            Polling.pause(RETRY_DELAY);
        }
    }

    /** Returns the response, unless the request must be repeated. Any body other than a URL counts as a state. */
    private Optional<HttpResponse<String>> sendOnce(Server node, Request request) {
        HttpRequest.Builder builder = HttpRequest.newBuilder(URI.create(node.url() + request.path()))
                .method(request.method(), HttpRequest.BodyPublishers.noBody());
        if (!request.headers().isEmpty()) {
            builder.headers(request.headers().toArray(String[]::new));
        }
        String line = "saga " + history.name() + " " + node.name() + " " + request.method() + " " + request.path();
        int sentAt = history.size();
        try {
            HttpResponse<String> response = PlainHttp.send(builder, REQUEST_TIMEOUT);
            log.add(line + " " + response.statusCode() + " " + response.body());
            if (response.statusCode() == 429 || response.statusCode() == 503) {
                return Optional.empty();
            }
            if (!response.body().startsWith("http")) {
                history.add(new Reported(request.scope(), response.body(), node.name(), sentAt));
            }
            return Optional.of(response);
        } catch (IOException e) {
            log.add(line + " " + e);
            return Optional.empty();
        }
    }
}
