package io.assent.system.failure;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.system.failure.SagaHistory.Called;
import io.assent.system.failure.SagaHistory.Finished;
import io.assent.system.failure.SagaHistory.Outcome;
import io.assent.system.failure.SagaHistory.Step;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Serves the links of saga participants in this process, and adds their callbacks to the sagas' histories. */
final class SagaParticipants implements AutoCloseable {

    /** How a participant responds to the first request of an outcome. It finishes the work at any later one. */
    enum Behavior {
        FINISHES(200, false),
        FAILS(503, false),
        ACCEPTS(202, false),
        ACCEPTS_WITH_STATUS(202, true),
        LOSES_RESPONSE(NO_RESPONSE, true);

        private final int status;
        private final boolean hasStatusLink;

        Behavior(int status, boolean hasStatusLink) {
            this.status = status;
            this.hasStatusLink = hasStatusLink;
        }
    }

    private static final int NO_RESPONSE = 0;

    private record Participant(SagaHistory saga, Step step, Behavior behavior) {}

    private record Response(int status, String body) {}

    private final Map<String, Participant> participants = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final String address;
    private final RunHistory history;
    private final HttpServer server;

    SagaParticipants(String address, RunHistory history) throws IOException {
        this.address = address;
        this.history = history;
        server = HttpServer.create(new InetSocketAddress(address, 0), 0);
        server.createContext("/", this::handle);
        server.setExecutor(threads);
        server.start();
    }

    /** Creates the participant of a step, and returns its {@code Link} header. */
    String add(SagaHistory saga, Step step, Behavior behavior) {
        String name = saga.name() + "-step-" + step.number();
        participants.put(name, new Participant(saga, step, behavior));
        String url = "http://" + address + ":" + server.getAddress().getPort() + "/" + name;
        return Stream.of("compensate", "complete", "status")
                .filter(relation -> behavior.hasStatusLink || !relation.equals("status"))
                .map(relation -> "<" + url + "/" + relation + ">; rel=\"" + relation + "\"")
                .collect(Collectors.joining(","));
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            String[] path = exchange.getRequestURI().getPath().split("/", -1);
            Participant participant = Objects.requireNonNull(participants.get(path[1]));
            Response response = path[2].equals("status")
                    ? status(participant)
                    : call(participant, path[2].equals("complete") ? Outcome.CLOSE : Outcome.CANCEL);
            history.add("callback " + path[1] + " " + path[2] + " " + response.status() + " " + response.body());
            if (response.status() != NO_RESPONSE) {
                byte[] body = response.body().getBytes(StandardCharsets.UTF_8);
                exchange.sendResponseHeaders(response.status(), body.length == 0 ? -1 : body.length);
                exchange.getResponseBody().write(body);
            }
        }
    }

    private static Response call(Participant participant, Outcome outcome) {
        Called call = new Called(participant.step(), outcome);
        int status = participant.saga().all(Called.class).contains(call) ? 200 : participant.behavior().status;
        participant.saga().add(call);
        if (status == 200 || status == NO_RESPONSE) {
            participant.saga().add(new Finished(participant.step(), outcome));
        }
        return new Response(status, "");
    }

    /** Finishes the accepted work. A compensation overrides the completion of a nested saga. */
    private static Response status(Participant participant) {
        for (Outcome outcome : List.of(Outcome.CANCEL, Outcome.CLOSE)) {
            if (participant.saga().all(Called.class).contains(new Called(participant.step(), outcome))) {
                participant.saga().add(new Finished(participant.step(), outcome));
                return new Response(200, outcome == Outcome.CLOSE ? "Completed" : "Compensated");
            }
        }
        return new Response(200, "Active");
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
