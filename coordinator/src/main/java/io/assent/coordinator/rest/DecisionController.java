package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderAnswer;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.AbortRequest;
import io.assent.protocol.api.CommitRequest;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** {@code POST /v1/transactions/{id}/commit} and {@code /abort}. */
@RestController
final class DecisionController {

    private final TransactionIds ids;
    private final LeaderRouting routing;
    private final DecisionReader reader;
    private final LimitProperties limits;
    private final DecidedHere decidedHere;
    private final AnswerWriter answers;

    DecisionController(
            TransactionIds ids,
            LeaderRouting routing,
            DecisionReader reader,
            LimitProperties limits,
            DecidedHere decidedHere,
            AnswerWriter answers) {
        this.ids = ids;
        this.routing = routing;
        this.reader = reader;
        this.limits = limits;
        this.decidedHere = decidedHere;
        this.answers = answers;
    }

    @PostMapping("/v1/transactions/{id}/commit")
    ResponseEntity<?> commit(
            @PathVariable String id,
            @RequestBody(required = false) @Nullable CommitRequest body,
            HttpServletRequest request) {
        return commit(id, body, IncomingRequest.of(request));
    }

    /** Commits a transaction, if all its branches can. */
    ResponseEntity<?> commit(String id, @Nullable CommitRequest body, IncomingRequest request) {
        return commitCall(id, body, request.path()).await(routing, request);
    }

    /** Checks a request to commit. */
    LeaderCall commitCall(String id, @Nullable CommitRequest body, String path) {
        TransactionId transaction = ids.read(id);
        CommitTerms terms = reader.commit(body);
        return call(
                new Decision(transaction, path, this::committed),
                terms.waitFor(),
                group -> group.commit(transaction, terms.members(), terms.await()),
                () -> decidedHere.commit(transaction, terms.members()));
    }

    private ResponseEntity<?> committed(Transaction transaction, Group group, String path) {
        return transaction.outcome() == Outcome.ABORTED
                ? answers.aborted(transaction, group, path)
                : answers.ok(statusOf(transaction), Views.of(transaction), group);
    }

    @PostMapping("/v1/transactions/{id}/abort")
    ResponseEntity<?> abort(
            @PathVariable String id,
            @RequestBody(required = false) @Nullable AbortRequest body,
            HttpServletRequest request) {
        return abort(id, body, IncomingRequest.of(request));
    }

    /** Aborts a transaction, if it has not committed. */
    ResponseEntity<?> abort(String id, @Nullable AbortRequest body, IncomingRequest request) {
        return abortCall(id, body, request.path()).await(routing, request);
    }

    /** Checks a request to abort. */
    LeaderCall abortCall(String id, @Nullable AbortRequest body, String path) {
        TransactionId transaction = ids.read(id);
        AbortTerms terms = reader.abort(transaction, body);
        return call(
                new Decision(transaction, path, this::aborted),
                limits.waitDefault(),
                group -> group.abort(transaction, terms.reason(), terms.members()),
                () -> decidedHere.abort(transaction));
    }

    private ResponseEntity<?> aborted(Transaction transaction, Group group, String path) {
        return transaction.outcome() == Outcome.COMMITTED
                ? answers.problem(AnswerWriter.alreadyCommitted().about(transaction.id()), group, path)
                : answers.ok(statusOf(transaction), Views.of(transaction), group);
    }

    /** 202 means one thing: the outcome is not known yet. */
    private static HttpStatus statusOf(Transaction transaction) {
        return transaction.outcome() == null ? HttpStatus.ACCEPTED : HttpStatus.OK;
    }

    /** A request to decide a transaction. */
    private record Decision(TransactionId id, String path, Showing showing) {}

    /** How the transaction that came of it is answered. */
    @FunctionalInterface
    private interface Showing {
        ResponseEntity<?> of(Transaction transaction, Group group, String path);
    }

    private LeaderCall call(
            Decision decision,
            Duration patience,
            Function<Group, CompletableFuture<LeaderAnswer>> question,
            Supplier<Optional<DecidedHere.Decided>> decided) {
        long end = System.nanoTime() + patience.toNanos();
        return new LeaderCall(
                decision.id().group(),
                patience,
                () -> Duration.ofNanos(Math.max(0, end - System.nanoTime())),
                question,
                (answer, group) -> respond(answer, decision, group),
                () -> decided.get().flatMap(known -> write(known.answer(), decision, known.group())));
    }

    /** When the time to wait is over, the answer is how the transaction stands. */
    private Optional<ResponseEntity<?>> respond(Optional<LeaderAnswer> answer, Decision decision, Group group) {
        return answer.or(() -> Optional.ofNullable(group.show(decision.id()))
                        .map(shown -> new LeaderAnswer.Shown(shown, false)))
                .flatMap(known -> write(known, decision, group));
    }

    private Optional<ResponseEntity<?>> write(LeaderAnswer answer, Decision decision, Group group) {
        return switch (answer) {
            case LeaderAnswer.Shown shown ->
                Optional.of(decision.showing().of(shown.transaction(), group, decision.path()));
            case LeaderAnswer.Refused refused -> Optional.of(answers.refused(refused, group, decision.path()));
            case LeaderAnswer.Plain plain -> answers.plain(plain, decision.id(), group, decision.path());
            case LeaderAnswer.KeyTaken taken -> throw new IllegalStateException("A decision has no key");
            case LeaderAnswer.Barrier barrier -> throw new IllegalStateException("A decision is no barrier");
        };
    }
}
