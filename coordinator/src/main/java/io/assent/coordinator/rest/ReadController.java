package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderAnswer;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.BoundedWait;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.NoLeaderException;
import io.assent.coordinator.routing.Problem;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.state.OutcomeReader;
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
 * {@code GET /v1/transactions/{id}} (section 6 of the rules). An outcome is a fact and is answered by any replica at
 * once; what can still change is answered by the level that was asked for.
 */
@RestController
final class ReadController {

    /** For what only adds to a fact that is known already. */
    private static final Duration SHORT = Duration.ofSeconds(1);

    private final TransactionIds ids;
    private final HostedGroups groups;
    private final LeaderRouting routing;
    private final BoundedWait wait;
    private final ReadProperties properties;
    private final AnswerWriter answers;

    ReadController(
            TransactionIds ids,
            HostedGroups groups,
            LeaderRouting routing,
            BoundedWait wait,
            ReadProperties properties,
            AnswerWriter answers) {
        this.ids = ids;
        this.groups = groups;
        this.routing = routing;
        this.wait = wait;
        this.properties = properties;
        this.answers = answers;
    }

    /** A read at this node. */
    private record Read(TransactionId id, ReadTerms terms, Group group, IncomingRequest request, String path) {}

    @GetMapping("/v1/transactions/{id}")
    ResponseEntity<?> read(
            @PathVariable String id,
            @RequestParam(required = false) @Nullable String consistency,
            @RequestParam(required = false) @Nullable String minIndex,
            HttpServletRequest request) {
        TransactionId transaction = ids.read(id);
        ReadTerms terms = ReadTerms.of(consistency, minIndex);
        IncomingRequest incoming = IncomingRequest.of(request);
        Optional<Group> hosted = groups.group(transaction.group());
        if (hosted.isEmpty()) {
            return routing.atLeader(transaction.group(), incoming, Duration.ZERO, group -> Optional.empty());
        }
        Read read = new Read(transaction, terms, hosted.get(), incoming, request.getRequestURI());
        return fact(read, true).orElseGet(() -> changing(read));
    }

    /**
     * The answer that cannot change any more, if this node can prove one.
     *
     * @param complete whether to ask the leader for what this node does not know of a fact
     */
    private Optional<ResponseEntity<?>> fact(Read read, boolean complete) {
        if (read.group().state().founded() == null) {
            return Optional.empty(); // An empty replica knows nothing, not even which incarnation is ours.
        }
        OutcomeReader.Answer outcome = read.group().outcome(read.id());
        return switch (outcome.status()) {
            case COMMITTED, ABORTED -> {
                Transaction known = read.group().show(read.id(), outcome);
                Optional<ResponseEntity<?>> told =
                        complete && isIncomplete(known) ? toldByLeader(read) : Optional.empty();
                yield told.or(() -> Optional.of(show(read, HttpStatus.OK, Views.of(known))));
            }
            case EXPIRED -> answers.plain(LeaderAnswer.Plain.EXPIRED, read.id(), read.group(), read.path());
            case NEVER_ISSUED -> answers.plain(LeaderAnswer.Plain.NEVER_ISSUED, read.id(), read.group(), read.path());
            case PENDING -> Optional.empty();
        };
    }

    /** Whether the leader may know more: which branches have acknowledged by now, or why it aborted. */
    private static boolean isIncomplete(Transaction transaction) {
        return transaction.state() == Transaction.State.COMMITTING
                || (transaction.outcome() == Outcome.ABORTED && transaction.reason() == null);
    }

    /** What another node says that leads, and knows more than this one; nothing where any age will do. */
    private Optional<ResponseEntity<?>> toldByLeader(Read read) {
        if (read.terms().level() == ReadTerms.Level.LOCAL || read.group().isLedHere()) {
            return Optional.empty();
        }
        return routing.askLeader(read.id().group(), read.request(), SHORT)
                .filter(answer -> !answer.getStatusCode().is5xxServerError())
                .map(answer -> answer);
    }

    private ResponseEntity<?> changing(Read read) {
        ReadTerms.Level level = read.terms().level();
        boolean fresh = level == ReadTerms.Level.LOCAL || isFresh(read, level);
        return fresh
                ? asApplied(read)
                : routing.atLeader(
                        read.id().group(), read.request(), Duration.ZERO, group -> linearizable(read, group));
    }

    /** Whether this replica may answer a bounded read; a leader asks the others, as it may have been deposed. */
    private boolean isFresh(Read read, ReadTerms.Level level) {
        return level == ReadTerms.Level.BOUNDED
                && !read.group().isLedHere()
                && read.group().staleMillis() <= properties.bounded().toMillis();
    }

    private Optional<ResponseEntity<?>> linearizable(Read read, Group group) {
        LeaderAnswer barrier = LeaderAnswer.await(group.barrier(), wait.longest())
                .orElseThrow(() -> new NoLeaderException(group.number(), null));
        if (barrier instanceof LeaderAnswer.Plain plain) {
            return answers.plain(plain, read.id(), group, read.path());
        }
        settle(read);
        return Optional.of(asApplied(read));
    }

    /**
     * Has it found out what became of a transaction of acceptors that an earlier leader left, and waits for that (Q4): the
     * log alone proves nothing of it. Nobody who only wants what is known starts a ballot.
     */
    private void settle(Read read) {
        TransactionId id = read.id();
        Group group = read.group();
        boolean left = read.terms().level() == ReadTerms.Level.LINEARIZABLE
                && id.protocol().asksAcceptors()
                && id.birthTerm() < group.leadership().term()
                && group.outcome(id).status() == OutcomeReader.Status.PENDING;
        if (left) {
            group.settle(id);
            wait.holds(() -> group.outcome(id).status() != OutcomeReader.Status.PENDING);
        }
    }

    /** What is applied here, once it reflects the index that was asked for. */
    private ResponseEntity<?> asApplied(Read read) {
        if (wait.holds(() -> read.group().appliedIndex() >= read.terms().minIndex())) {
            return fact(read, false).orElseGet(() -> open(read));
        }
        String detail = "This node has applied index " + read.group().appliedIndex() + " and not yet "
                + read.terms().minIndex() + ". Repeat the request after Retry-After, or ask the leader.";
        return answers.problem(Problem.of(ProblemType.NOT_READY, detail).about(read.id()), read.group(), read.path());
    }

    private ResponseEntity<?> open(Read read) {
        Transaction shown = read.group().show(read.id());
        return shown == null
                ? toldByLeader(read).orElseGet(() -> show(read, HttpStatus.ACCEPTED, Views.pending(read.id())))
                : show(read, HttpStatus.OK, Views.of(shown));
    }

    private ResponseEntity<?> show(Read read, HttpStatus status, TransactionView view) {
        HttpHeaders headers = answers.headers(read.group());
        ReadTerms.Level level = read.terms().level();
        headers.set(Headers.CONSISTENCY, level.wireName());
        @Nullable Duration staleness = staleness(read.group(), level);
        if (staleness != null) {
            headers.set(Headers.STALENESS, staleness.toString());
        }
        return ResponseEntity.status(status).headers(headers).body(view);
    }

    /** How old the answer may be, or null when this replica has not heard of a leader. */
    private static @Nullable Duration staleness(Group group, ReadTerms.Level level) {
        boolean asked = level == ReadTerms.Level.BOUNDED && group.isLedHere();
        if (level == ReadTerms.Level.LINEARIZABLE || asked) {
            return Duration.ZERO;
        }
        Duration age = Duration.ofMillis(group.staleMillis());
        return age.compareTo(Duration.ofDays(365)) > 0 ? null : age;
    }
}
