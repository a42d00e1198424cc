package io.assent.protocol.api;

/**
 * The response body of {@code POST /v1/transactions/{id}/resolution} when a resolution requires two operators and only
 * the first has submitted it.
 *
 * @param by the operator who submitted the resolution
 * @param confirmBefore the time before which a second operator must submit the same branch and outcome
 */
public record ConfirmationView(String by, String confirmBefore) {}
