package io.assent.coordinator.rest;

import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.api.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** {@code POST /v1/outcomes/lookup}. */
@RestController
final class LookupController {

    private final LimitProperties limits;
    private final OutcomeLookup lookup;

    LookupController(LimitProperties limits, OutcomeLookup lookup) {
        this.limits = limits;
        this.lookup = lookup;
    }

    @PostMapping("/v1/outcomes/lookup")
    LookupAnswer lookup(@RequestBody(required = false) @Nullable LookupRequest body, HttpServletRequest request) {
        return lookup.answer(questions(body, Caller.of(request)), IncomingRequest.of(request));
    }

    private List<OutcomeLookup.Question> questions(@Nullable LookupRequest body, Caller caller) {
        FieldErrors errors = new FieldErrors();
        List<LookupRequest.@Nullable Item> items = body == null ? null : body.branches();
        if (items == null) {
            errors.add("branches", "is missing");
            errors.throwIfAny();
            return List.of();
        }
        if (items.size() > limits.lookups()) {
            throw RefusedRequestException.of(
                    ProblemType.TOO_LARGE,
                    "The request asks about " + items.size() + " branches, and may ask about " + limits.lookups()
                            + ". Ask in several requests.");
        }
        List<OutcomeLookup.Question> questions = new ArrayList<>(items.size());
        for (int i = 0; i < items.size(); i++) {
            LookupRequest.Item item = items.get(i);
            String transaction = item == null ? null : item.transaction();
            String branch = item == null ? null : item.branch();
            if (transaction == null || branch == null) {
                String field = transaction == null ? "transaction" : "branch";
                errors.add("branches[" + i + "]." + field, "is missing");
            } else {
                questions.add(new OutcomeLookup.Question(transaction, branch));
            }
        }
        errors.throwIfAny();
        questions.forEach(question -> caller.requireToSpeakFor(question.branch()));
        return questions;
    }
}
