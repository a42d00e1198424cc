package io.assent.protocol.api;

import java.util.List;

/**
 * The response body of {@code GET /v1/transactions/{id}/resolution}.
 *
 * @param pending the resolutions that await a second operator, oldest first
 * @since 0.1.0
 */
public record PendingResolutionsView(List<Entry> pending) {

    /**
     * A resolution that only one operator has submitted.
     *
     * @param branch the participant id
     * @param outcome the submitted outcome
     * @param by the operator who submitted the resolution
     * @param reason that operator's explanation
     * @param confirmBefore the time before which a second operator must submit the same branch and outcome
     */
    public record Entry(String branch, String outcome, String by, String reason, String confirmBefore) {}
}
