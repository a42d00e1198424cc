package io.assent.coordinator.routing;

import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView.FieldError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Ends a request with a problem; carries no stack trace, because it is an answer and not a fault. */
public final class RefusedRequestException extends RuntimeException {
    private final transient Problem problem;

    /** A refusal. */
    public RefusedRequestException(Problem problem) {
        super(problem.detail(), null, false, false);
        this.problem = problem;
    }

    /** A refusal of no transaction in particular; {@code detail} says what happened and what to do next. */
    public static RefusedRequestException of(ProblemType type, String detail) {
        return new RefusedRequestException(Problem.of(type, detail));
    }

    /** A refusal because of a field; {@code message} follows its name, as "must not be negative". */
    public static RefusedRequestException ofField(String field, String message) {
        return ofFields(ProblemType.INVALID_REQUEST, List.of(new FieldError(field, message)));
    }

    /** A refusal because of these fields, at least one. */
    public static RefusedRequestException ofFields(ProblemType type, List<FieldError> errors) {
        FieldError first = errors.getFirst();
        String others = errors.size() == 1 ? "" : " (and " + (errors.size() - 1) + " more, see errors)";
        String what = "The field " + first.field() + " " + first.message() + others;
        return new RefusedRequestException(Problem.of(type, what + ". Correct the request and send it again.")
                .with(errors));
    }

    /** A refusal of a transaction's id; {@code why} is a sentence without its full stop. */
    public static RefusedRequestException ofId(@Nullable String why) {
        return of(ProblemType.MALFORMED_ID, why + ". Use the id exactly as begin gave it.");
    }

    /** What the caller is told. */
    public Problem problem() {
        return problem;
    }
}
