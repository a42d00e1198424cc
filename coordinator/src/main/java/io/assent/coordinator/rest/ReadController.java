package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.BoundedWait;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.NoLeaderException;
import io.assent.coordinator.routing.Problem;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/**
 * Handles {@code GET /v1/transactions/{id}} (section 6 of the rules).
 *
 * <p>An outcome is final, so any replica that knows it can return it. State that can still change is read at the
 * requested consistency level.
 */
@RestController
final class ReadController {

    /** The timeout for querying the leader for details that the response can do without. */
    private static final Duration DETAILS_TIMEOUT = Duration.ofSeconds(1);

    private final TransactionIds ids;
    private final HostedGroups groups;
    private final LeaderRouting routing;
    private final BoundedWait wait;
    private final ReadProperties properties;
    private final TransactionResponses responses;
    private final AbortCauseLookup causes;

    // Justification for ParameterNumber: a read combines the replica, the leader and the histories.
    ReadController(
            TransactionIds ids,
            HostedGroups groups,
            LeaderRouting routing,
            BoundedWait wait,
            ReadProperties properties,
            TransactionResponses responses,
            AbortCauseLookup causes) {
        this.ids = ids;
        this.groups = groups;
        this.routing = routing;
        this.wait = wait;
        this.properties = properties;
        this.responses = responses;
        this.causes = causes;
    }

    /** A read of a group that this node hosts. */
    private record Read(TransactionId id, ReadOptions options, Group group, IncomingRequest request, String path) {}

    @GetMapping(ApiPaths.TRANSACTION)
    ResponseEntity<?> read(
            @PathVariable String id,
            @RequestParam(required = false) @Nullable String consistency,
            @RequestParam(required = false) @Nullable String minIndex,
            HttpServletRequest request) {
        TransactionId transaction = ids.read(id);
        ReadOptions options = ReadOptions.of(consistency, minIndex);
        IncomingRequest incoming = IncomingRequest.of(request);
        Optional<Group> hosted = groups.group(transaction.group());
        if (hosted.isEmpty()) {
            return routing.atLeader(transaction.group(), incoming, Duration.ZERO, group -> Optional.empty());
        }
        hosted.get().awaitAcknowledgement(transaction);
        Read read = new Read(transaction, options, hosted.get(), incoming, request.getRequestURI());
        return finalResponse(read, true).orElseGet(() -> currentResponse(read));
    }

    /**
     * Returns the response for a final result, if this node can prove one.
     *
     * @param complete whether to query the leader for details of the outcome that this node lacks
     */
    private Optional<ResponseEntity<?>> finalResponse(Read read, boolean complete) {
        if (read.group().state().founded() == null) {
            return Optional.empty(); // An empty replica does not even know the group's incarnation.
        }
        OutcomeReader.Result outcome = read.group().outcome(read.id());
        return switch (outcome.status()) {
            case COMMITTED, ABORTED -> {
                Transaction known = read.group().show(read.id(), outcome);
                Optional<ResponseEntity<?>> fromLeader =
                        complete && leaderMayKnowMore(known, read) ? queryLeader(read) : Optional.empty();
                yield fromLeader.or(() -> Optional.of(show(read, HttpStatus.OK, viewOf(known, read))));
            }
            case EXPIRED ->
                responses.fromPlainResult(LeaderResponse.Plain.EXPIRED, read.id(), read.group(), read.path());
            case NEVER_ISSUED ->
                responses.fromPlainResult(LeaderResponse.Plain.NEVER_ISSUED, read.id(), read.group(), read.path());
            case PENDING -> Optional.empty();
        };
    }

    /** The leader knows which branches have acknowledged, and why a transaction of its own term aborted. */
    private static boolean leaderMayKnowMore(Transaction transaction, Read read) {
        return transaction.state() == Transaction.State.COMMITTING
                || (transaction.hasUnknownCause() && !isOfEarlierTerm(read));
    }

    private static boolean isOfEarlierTerm(Read read) {
        return read.id().birthTerm() < read.group().state().lastTerm();
    }

    private TransactionView viewOf(Transaction decided, Read read) {
        if (!decided.hasUnknownCause()) {
            return Views.of(decided);
        }
        boolean asksOthers = read.options().level() != ReadOptions.Level.LOCAL
                && (isOfEarlierTerm(read) || !read.group().isLedHere());
        return asksOthers ? causes.onAnyNode(decided, read.request()) : causes.onThisNode(decided);
    }

    /** Returns the response of a remote leader, or empty if there is none or the consistency level is {@code LOCAL}. */
    private Optional<ResponseEntity<?>> queryLeader(Read read) {
        if (read.options().level() == ReadOptions.Level.LOCAL || read.group().isLedHere()) {
            return Optional.empty();
        }
        return routing.askLeader(read.id().group(), read.request(), DETAILS_TIMEOUT)
                .filter(response -> !response.getStatusCode().is5xxServerError())
                .map(response -> response);
    }

    private ResponseEntity<?> currentResponse(Read read) {
        ReadOptions.Level level = read.options().level();
        boolean fresh = level == ReadOptions.Level.LOCAL || isFresh(read, level);
        return fresh
                ? appliedResponse(read)
                : routing.atLeader(
                        read.id().group(), read.request(), Duration.ZERO, group -> linearizable(read, group));
    }

    /**
     * Returns whether this replica may serve a bounded read locally. A leader may have been deposed, so it confirms its
     * leadership with the other replicas instead.
     */
    private boolean isFresh(Read read, ReadOptions.Level level) {
        return level == ReadOptions.Level.BOUNDED
                && !read.group().isLedHere()
                && read.group().staleMillis() <= properties.bounded().toMillis();
    }

    private Optional<ResponseEntity<?>> linearizable(Read read, Group group) {
        LeaderResponse barrier = LeaderResponse.await(group.barrier(), wait.longest())
                .orElseThrow(() -> new NoLeaderException(group.number(), null));
        if (barrier instanceof LeaderResponse.Plain plain) {
            return responses.fromPlainResult(plain, read.id(), group, read.path());
        }
        recoverIfOrphaned(read);
        return Optional.of(appliedResponse(read));
    }

    /**
     * Triggers recovery of a PAXOS_COMMIT transaction that an earlier leader left undecided, and waits for the result
     * (Q4). The log alone does not prove its outcome. Only a linearizable read starts a ballot.
     */
    private void recoverIfOrphaned(Read read) {
        TransactionId id = read.id();
        Group group = read.group();
        boolean orphaned = read.options().level() == ReadOptions.Level.LINEARIZABLE
                && id.protocol().asksAcceptors()
                && id.birthTerm() < group.leadership().term()
                && group.outcome(id).status() == OutcomeReader.Status.PENDING;
        if (orphaned) {
            group.settle(id);
            wait.holds(() -> group.outcome(id).status() != OutcomeReader.Status.PENDING);
        }
    }

    /** Responds from the locally applied state, after waiting for it to reach the requested index. */
    private ResponseEntity<?> appliedResponse(Read read) {
        if (wait.holds(() -> read.group().appliedIndex() >= read.options().minIndex())) {
            return finalResponse(read, false).orElseGet(() -> undecidedResponse(read));
        }
        String detail = "This node has applied index " + read.group().appliedIndex() + " and has not yet reached index "
                + read.options().minIndex()
                + ". Retry the request after the Retry-After delay, or send it to the leader.";
        return responses.problem(Problem.of(ProblemType.NOT_READY, detail).about(read.id()), read.group(), read.path());
    }

    private ResponseEntity<?> undecidedResponse(Read read) {
        Transaction shown = read.group().show(read.id());
        return shown == null
                ? queryLeader(read).orElseGet(() -> show(read, HttpStatus.ACCEPTED, Views.pending(read.id())))
                : show(read, HttpStatus.OK, Views.of(shown));
    }

    private ResponseEntity<?> show(Read read, HttpStatus status, TransactionView view) {
        HttpHeaders headers = responses.headers(read.group());
        ReadOptions.Level level = read.options().level();
        headers.set(Headers.CONSISTENCY, level.wireName());
        @Nullable Duration staleness = staleness(read.group(), level);
        if (staleness != null) {
            headers.set(Headers.STALENESS, staleness.toString());
        }
        return ResponseEntity.status(status).headers(headers).body(view);
    }

    /** Returns the maximum age of the response, or {@code null} if this replica has not heard from a leader. */
    private static @Nullable Duration staleness(Group group, ReadOptions.Level level) {
        boolean confirmed = level == ReadOptions.Level.BOUNDED && group.isLedHere();
        if (level == ReadOptions.Level.LINEARIZABLE || confirmed) {
            return Duration.ZERO;
        }
        Duration age = Duration.ofMillis(group.staleMillis());
        return age.compareTo(Duration.ofDays(365)) > 0 ? null : age;
    }
}
