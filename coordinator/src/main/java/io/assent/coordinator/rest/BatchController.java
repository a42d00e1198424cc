package io.assent.coordinator.rest;

import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.coordinator.security.AccessRules;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.wire.ApiPaths;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.server.PathContainer;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/**
 * Handles {@code POST /v1/batch}, which combines a client's concurrent begin, enlist, commit and abort requests,
 * because an HTTP exchange costs more than any of these operations.
 *
 * <p>Each item is handled by its usual controller, and its response is written as soon as it is ready.
 */
@RestController
final class BatchController {

    private static final PathContainer BEGIN = PathContainer.parsePath(ApiPaths.TRANSACTIONS);
    private static final PathContainer ENLIST = PathContainer.parsePath(ApiPaths.TRANSACTION_BRANCHES);
    private static final PathContainer COMMIT = PathContainer.parsePath(ApiPaths.TRANSACTION_COMMIT);
    private static final PathContainer ABORT = PathContainer.parsePath(ApiPaths.TRANSACTION_ABORT);

    /** Disables buffering in a gateway, which would hold back finished responses until the rest are ready. */
    private static final String DO_NOT_BUFFER = "X-Accel-Buffering";

    private final BeginController begins;
    private final BranchController branches;
    private final DecisionController decisions;
    private final InlineCommitRequests inlineCommits;
    private final LeaderRouting routing;
    private final OverloadGuard guard;

    /** Counts rejected items by status. The HTTP metrics see only the status of the batch, which is 200. */
    private final Map<Integer, Counter> rejections;

    // Justification for ParameterNumber: each is a bean that some items of a batch need.
    BatchController(
            BeginController begins,
            BranchController branches,
            DecisionController decisions,
            InlineCommitRequests inlineCommits,
            LeaderRouting routing,
            OverloadGuard guard,
            MeterRegistry meters) {
        this.begins = begins;
        this.branches = branches;
        this.decisions = decisions;
        this.inlineCommits = inlineCommits;
        this.routing = routing;
        this.guard = guard;
        this.rejections = Stream.of(HttpStatus.TOO_MANY_REQUESTS.value(), HttpStatus.SERVICE_UNAVAILABLE.value())
                .collect(Collectors.toUnmodifiableMap(
                        status -> status,
                        status -> Counter.builder("assent.batch.rejections")
                                .description(
                                        "Requests in a batch that were rejected with status 429 or 503. http.server.requests"
                                                + " records only the batch, with status 200")
                                .tag("status", status.toString())
                                .register(meters)));
    }

    @PostMapping(ApiPaths.BATCH)
    void batch(
            @RequestBody(required = false) @Nullable BatchRequest body,
            HttpServletRequest request,
            HttpServletResponse response)
            throws IOException {
        Checked batch = check(body == null ? new BatchRequest(null) : body);
        guard.reserve((long) BatchResponse.ITEM_BYTES * batch.items().size());
        Caller caller = Caller.of(request);
        IncomingRequest incoming = IncomingRequest.of(request);
        BatchResponse batchResponse = new BatchResponse(routing, guard, incoming, this::countIfRejected);
        batch.items().forEach(item -> batchResponse.add(item, interim -> call(item, caller, interim)));
        inlineCommits.acknowledge(batch.acknowledged(), caller, incoming);
        response.setContentType(MediaType.APPLICATION_NDJSON_VALUE);
        response.setHeader(DO_NOT_BUFFER, "no");
        batchResponse.writeTo(response.getOutputStream());
    }

    private void countIfRejected(HttpStatusCode status) {
        Counter counter = rejections.get(status.value());
        if (counter != null) {
            counter.increment();
        }
    }

    private record Checked(List<BatchRequest.Item> items, List<InlineCommitRequests.Acknowledged> acknowledged) {}

    private static <T> List<@Nullable T> limited(@Nullable List<@Nullable T> list, String name) {
        if (list != null && list.size() > BatchRequest.MAX_SIZE) {
            throw RejectedRequestException.of(
                    ProblemType.TOO_LARGE,
                    "The batch has " + list.size() + " " + name + ", but the maximum is " + BatchRequest.MAX_SIZE
                            + ". Split it into several batches.");
        }
        return list == null ? List.of() : list;
    }

    private static Checked check(BatchRequest body) {
        FieldErrors errors = new FieldErrors();
        List<BatchRequest.@Nullable Item> given = limited(body.requests(), "requests");
        List<BatchRequest.@Nullable Acknowledgement> acknowledgements =
                limited(body.acknowledgements(), "acknowledgements");
        errors.require(
                !given.isEmpty() || !acknowledgements.isEmpty(), "requests", "must contain at least one request");
        List<InlineCommitRequests.Acknowledged> acknowledged = InlineCommitRequests.read(acknowledgements, errors);
        for (int i = 0; i < given.size(); i++) {
            check(given.get(i), "requests[" + i + "]", errors);
        }
        errors.throwIfAny();
        return new Checked(given.stream().filter(Objects::nonNull).toList(), acknowledged);
    }

    private static void check(BatchRequest.@Nullable Item item, String field, FieldErrors errors) {
        if (item == null) {
            errors.add(field, "must not be null");
            return;
        }
        long kinds = Stream.of(item.begin(), item.enlist(), item.commit(), item.abort())
                .filter(Objects::nonNull)
                .count();
        errors.require(kinds == 1, field, "must contain exactly one of begin, enlist, commit and abort");
        errors.require(
                item.begin() == null || item.transaction() == null,
                field + ".transaction",
                "is not allowed in a begin request");
        errors.require(
                item.begin() != null || item.transaction() != null,
                field + ".transaction",
                "is required in an enlist, commit or abort request");
        errors.require(
                item.begin() != null || item.key() == null, field + ".key", "is allowed only in a begin request");
        if (item.local() != null) {
            errors.require(item.commit() != null, field + ".local", "is allowed only in a commit request");
            errors.require(item.local().participant() != null, field + ".local.participant", "is required");
        }
    }

    /**
     * Returns the path with which an item is authorized. It has a placeholder ID, since the rule is the same for all
     * IDs.
     */
    private static PathContainer route(BatchRequest.Item item) {
        return item.begin() != null ? BEGIN : item.enlist() != null ? ENLIST : item.commit() != null ? COMMIT : ABORT;
    }

    private LeaderCall call(BatchRequest.Item item, Caller caller, Consumer<@Nullable String> interim) {
        String path = item.path();
        AccessRules.require(caller, "POST", route(item));
        if (item.begin() != null) {
            return begins.call(item.begin(), item.key() == null ? List.of() : List.of(item.key()), caller, path);
        }
        String id = Objects.requireNonNullElse(item.transaction(), "");
        if (item.enlist() != null) {
            return branches.call(id, item.enlist(), caller, path);
        }
        return item.commit() != null
                ? decisions.commitCall(id, item.commit(), inlineCommits.offer(item, caller, interim), path)
                : decisions.abortCall(id, item.abort(), caller, path);
    }
}
