package io.assent.protocol.saga;

import java.util.List;
import java.util.stream.Collectors;

/**
 * A step that another attempt of the same call has run in another nested saga.
 *
 * <p>A service that nests a saga in each request starts a new one when the request is repeated, and the steps of that
 * saga have new rows. Such a step therefore joins with the ID of its call. The response lists its equivalents, so that
 * the service can return the stored result of one instead of running the step again.
 *
 * @param rowId the ID of the row that the other step has if it has committed
 * @param kept whether its nested sagas have closed, so that it stays in effect if the joining step does
 */
public record EquivalentStep(String rowId, boolean kept) {

    /** Precedes the ID of the call in a word of the participant data. Such a word equals no receipt. */
    public static final String CALL_MARK = "=";

    private static final String KEPT = " closed";
    private static final String UNDECIDED = " active";

    /** Returns the equivalents of a participant. They exclude steps that a successful run has claimed (S17). */
    public static List<EquivalentStep> of(Saga saga, Participant joined) {
        return new StepClaims(saga)
                .unclaimedLike(joined)
                .filter(step -> step.scope() != joined.scope())
                .map(step -> new EquivalentStep(step.links().rowId().orElseThrow(), isKeptWith(saga, step, joined)))
                .distinct()
                .toList();
    }

    private static boolean isKeptWith(Saga saga, Participant other, Participant joined) {
        return saga.scopes().stream()
                .filter(scope -> scope.isActive() && saga.isWithin(other.scope(), scope.number()))
                .allMatch(scope -> saga.isWithin(joined.scope(), scope.number()));
    }

    /** Returns the lines that follow the recovery URL in the response to a join. */
    public static String format(List<EquivalentStep> steps) {
        return steps.stream()
                .map(step -> "\n" + step.rowId + (step.kept ? KEPT : UNDECIDED))
                .collect(Collectors.joining());
    }

    /** Returns the steps in the body of the response to a join. */
    public static List<EquivalentStep> parse(String body) {
        return body.lines()
                .filter(line -> line.endsWith(KEPT) || line.endsWith(UNDECIDED))
                .map(line -> new EquivalentStep(line.substring(0, line.indexOf(' ')), line.endsWith(KEPT)))
                .toList();
    }
}
