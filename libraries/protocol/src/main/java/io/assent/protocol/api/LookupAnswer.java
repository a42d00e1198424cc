package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code POST /v1/outcomes/lookup}.
 *
 * @param outcomes one outcome per requested branch, in request order
 * @param horizons the upper bounds of forgotten transaction ids, 40 characters each, one for each incarnation that the
 *     node reports on
 */
public record LookupAnswer(List<Item> outcomes, List<String> horizons) {

    /**
     * The outcome of one branch. COMMITTED applies to this branch only: it means that the branch voted YES and is a
     * member of the commit decision.
     *
     * @param transaction the transaction id from the request
     * @param branch the participant id from the request
     * @param outcome COMMITTED, ABORTED, PENDING or EXPIRED
     * @param resolution an operator's resolution of this branch of a committed transaction, which makes the outcome
     *     EXPIRED; otherwise absent
     */
    public record Item(
            String transaction,
            String branch,
            String outcome,
            @Nullable ResolutionView resolution) {

        /** Creates the outcome of a branch that has no resolution. */
        public Item(String transaction, String branch, String outcome) {
            this(transaction, branch, outcome, null);
        }
    }
}
