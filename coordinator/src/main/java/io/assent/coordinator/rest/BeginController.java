package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderAnswer;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.GroupChoice;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** {@code POST /v1/transactions}. */
@RestController
final class BeginController {

    private final GroupChoice groups;
    private final LeaderRouting routing;
    private final BeginReader reader;
    private final LimitProperties limits;
    private final AnswerWriter answers;
    private final Admission admission;

    BeginController(
            GroupChoice groups,
            LeaderRouting routing,
            BeginReader reader,
            LimitProperties limits,
            AnswerWriter answers,
            Admission admission) {
        this.groups = groups;
        this.routing = routing;
        this.reader = reader;
        this.limits = limits;
        this.answers = answers;
        this.admission = admission;
    }

    @PostMapping("/v1/transactions")
    ResponseEntity<?> begin(@RequestBody(required = false) @Nullable BeginRequest body, HttpServletRequest request) {
        return begin(
                body,
                Collections.list(request.getHeaders(Headers.IDEMPOTENCY_KEY)),
                Caller.of(request),
                IncomingRequest.of(request));
    }

    /** Begins a transaction; {@code keys} are the idempotency keys of the request. */
    ResponseEntity<?> begin(@Nullable BeginRequest body, List<String> keys, Caller caller, IncomingRequest request) {
        return call(body, keys, caller, request.path()).await(routing, request);
    }

    /** Checks a request to begin. */
    LeaderCall call(@Nullable BeginRequest body, List<String> keys, Caller caller, String path) {
        BeginTerms terms = reader.read(body, keys, caller);
        admission.admit();
        BeginTerms.Key key = terms.key();
        Group.Begin begin = new Group.Begin(
                terms.protocol(),
                terms.timeout().toMillis(),
                new Transaction.Description(terms.name(), terms.initiator(), terms.labels()),
                key == null ? null : key.value(),
                key == null ? null : key.digest());
        return new LeaderCall(
                key == null ? groups.withoutKey() : groups.forKey(key.value()),
                Duration.ZERO,
                limits::waitDefault,
                group -> group.begin(begin),
                (answer, group) -> answer.flatMap(known -> answer(known, group, path)),
                Optional::empty);
    }

    private Optional<ResponseEntity<?>> answer(LeaderAnswer answer, Group group, String path) {
        return switch (answer) {
            case LeaderAnswer.Shown shown -> Optional.of(begun(shown, group, path));
            case LeaderAnswer.KeyTaken taken ->
                Optional.of(answers.problem(
                        Problem.of(
                                ProblemType.IDEMPOTENCY_CONFLICT,
                                "The Idempotency-Key was used to begin another transaction, with another body. Use a"
                                        + " new key for a new transaction.",
                                taken.by()),
                        group,
                        path));
            case LeaderAnswer.Plain plain -> answers.plain(plain, null, group, path);
            case LeaderAnswer.Refused refused -> Optional.of(answers.refused(refused, group, path));
            case LeaderAnswer.Barrier barrier -> throw new IllegalStateException("A begin was answered as a barrier");
        };
    }

    private ResponseEntity<?> begun(LeaderAnswer.Shown shown, Group group, String path) {
        HttpHeaders headers = answers.headers(group);
        if (shown.created()) {
            headers.set(HttpHeaders.LOCATION, path + "/" + shown.transaction().id());
        }
        return new ResponseEntity<>(
                Views.of(shown.transaction()), headers, shown.created() ? HttpStatus.CREATED : HttpStatus.OK);
    }
}
