package io.assent.protocol.api;

/**
 * The response body of {@code POST /v1/actions} and {@code POST /v1/resumptions}.
 *
 * @param retentionMillis the time for which the coordinator keeps a report that is not replaced
 */
public record ActionReceiptView(long retentionMillis) {}
