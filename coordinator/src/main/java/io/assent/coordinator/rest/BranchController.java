package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderAnswer;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.security.Caller;
import io.assent.coordinator.security.Role;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BranchRequest;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** {@code POST /v1/transactions/{id}/branches}. */
@RestController
final class BranchController {

    private final TransactionIds ids;
    private final LeaderRouting routing;
    private final BranchReader reader;
    private final LimitProperties limits;
    private final AnswerWriter answers;

    BranchController(
            TransactionIds ids,
            LeaderRouting routing,
            BranchReader reader,
            LimitProperties limits,
            AnswerWriter answers) {
        this.ids = ids;
        this.routing = routing;
        this.reader = reader;
        this.limits = limits;
        this.answers = answers;
    }

    @PostMapping("/v1/transactions/{id}/branches")
    ResponseEntity<?> enlist(
            @PathVariable String id,
            @RequestBody(required = false) @Nullable BranchRequest body,
            HttpServletRequest request) {
        TransactionId transaction = ids.read(id);
        Member member = reader.read(body);
        Caller caller = Caller.of(request);
        if (!caller.is(Role.INITIATOR)) {
            caller.requireToSpeakFor(member.participant());
        }
        return routing.atLeader(
                transaction.group(),
                IncomingRequest.of(request),
                Duration.ZERO,
                group -> enlist(transaction, member, group, request.getRequestURI()));
    }

    private Optional<ResponseEntity<?>> enlist(TransactionId id, Member member, Group group, String path) {
        return Waiting.on(group.enlist(id, member, limits.branches()), limits.waitDefault())
                .flatMap(answer -> switch (answer) {
                    case LeaderAnswer.Shown shown -> Optional.of(enlisted(shown, member, group));
                    case LeaderAnswer.Refused refused -> Optional.of(answers.refused(refused, group, path));
                    case LeaderAnswer.Plain plain -> answers.plain(plain, id, group, path);
                    case LeaderAnswer.KeyTaken taken -> throw new IllegalStateException("An enlistment has no key");
                    case LeaderAnswer.Barrier barrier -> throw new IllegalStateException("An enlistment is no barrier");
                });
    }

    private ResponseEntity<?> enlisted(LeaderAnswer.Shown shown, Member member, Group group) {
        Transaction.Branch branch = find(shown.transaction(), member)
                .orElseThrow(() -> new IllegalStateException("The branch that was enlisted is not shown"));
        return answers.ok(shown.created() ? HttpStatus.CREATED : HttpStatus.OK, Views.of(branch), group);
    }

    private static Optional<Transaction.Branch> find(Transaction transaction, Member member) {
        return transaction.branches().stream()
                .filter(branch -> branch.participant().equals(member.participant()))
                .findFirst();
    }
}
