package io.assent.coordinator.rest;

import io.assent.coordinator.rest.GroupPauseController.Part;
import io.assent.coordinator.rest.GroupPauseController.Ticket;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.PauseRequest;
import io.assent.protocol.api.PauseView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.pause.PauseId;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import java.net.URI;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Handles {@code POST /v1/pauses} and {@code DELETE /v1/pauses/{id}} by passing them to the leaders of all groups (rule
 * C6). It keeps no state, so the two requests may reach different nodes.
 */
@RestController
final class PauseController {

    private final ClusterLayout layout;
    private final GroupPauseController leaders;
    private final SecureRandom random = new SecureRandom();

    PauseController(ClusterLayout layout, GroupPauseController leaders) {
        this.layout = layout;
        this.leaders = leaders;
    }

    /** Pauses group 0 first. It admits one reader at a time, so two readers never wait for each other's groups. */
    @PostMapping(ApiPaths.PAUSES)
    ResponseEntity<PauseView> begin(
            @RequestBody(required = false) @Nullable PauseRequest body, HttpServletRequest request) {
        IncomingRequest incoming = IncomingRequest.of(request);
        int groups = PauseId.groupsToPause(layout.catalog());
        long key = random.nextLong();
        Ticket first = begin(new Part(0, groups, key, body, 0), incoming);
        List<Long> tickets = new ArrayList<>(List.of(first.ticket()));
        try {
            tickets.addAll(inParallel(
                    IntStream.range(1, groups),
                    group -> begin(new Part(group, groups, key, body, first.millisLeft()), incoming)));
        } catch (RuntimeException e) {
            // Commits need not wait for the limit, and the reader need not wait for a group without a leader.
            IntStream.range(0, groups).forEach(group -> {
                var _ = start(() -> end(new Part(group, groups, key, null, 0), incoming));
            });
            throw e;
        }
        String id = PauseId.of(key, tickets).toString();
        return ResponseEntity.created(URI.create(ApiPaths.PAUSES + "/" + id)).body(new PauseView(id));
    }

    @DeleteMapping(ApiPaths.PAUSE)
    ResponseEntity<Void> end(@PathVariable String id, HttpServletRequest request) {
        IncomingRequest incoming = IncomingRequest.of(request);
        PauseId pause = PauseId.parse(id)
                .filter(parsed -> parsed.groups() <= layout.groups().size())
                .orElseThrow(() -> RejectedRequestException.ofField(
                        "id", "must be the ID that this cluster returned when the pause began"));
        List<Long> tickets = inParallel(
                IntStream.range(0, pause.groups()),
                group -> end(new Part(group, pause.groups(), pause.key(), null, 0), incoming));
        if (!PauseId.of(pause.key(), tickets).equals(pause)) {
            throw GroupPauseController.broken("The pause was interrupted");
        }
        return ResponseEntity.noContent().build();
    }

    private Ticket begin(Part part, IncomingRequest incoming) {
        return ticketOf(leaders.begin(part, toRequest(ApiPaths.CLUSTER_PAUSE, part, incoming)));
    }

    private Ticket end(Part part, IncomingRequest incoming) {
        return ticketOf(leaders.end(part, toRequest(ApiPaths.CLUSTER_RESUME, part, incoming)));
    }

    private static IncomingRequest toRequest(String path, Part part, IncomingRequest incoming) {
        return incoming.part(path, null, () -> RestJson.STRICT.writeValueAsBytes(part));
    }

    /** Returns the ticket in the response of a local or remote leader, or throws the problem in it. */
    private static Ticket ticketOf(ResponseEntity<?> response) {
        // Avoid the strict request mapper, because a node of a later version may return additional fields.
        JsonNode body = response.getBody() instanceof byte[] forwarded
                ? JsonMapper.shared().readTree(forwarded)
                : JsonMapper.shared().valueToTree(response.getBody());
        if (response.getStatusCode().isSameCodeAs(HttpStatus.OK)) {
            return new Ticket(
                    body.required("ticket").longValue(),
                    body.required("millisLeft").longValue());
        }
        throw RejectedRequestException.of(
                ProblemType.ofUrn(body.path("type").asString("")).orElse(ProblemType.NO_QUORUM),
                body.path("detail").asString("A group's leader responded with " + response.getStatusCode() + "."));
    }

    /** Calls all groups at the same time, and waits for all of them before it throws a failure. */
    private static List<Long> inParallel(IntStream groups, IntFunction<Ticket> call) {
        List<CompletableFuture<Long>> calls = groups.mapToObj(
                        group -> start(() -> call.apply(group).ticket()))
                .toList();
        try {
            CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)).join();
            return calls.stream().map(CompletableFuture::join).toList();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    private static <T> CompletableFuture<T> start(Supplier<T> call) {
        return CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
    }
}
