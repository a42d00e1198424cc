package io.assent.protocol.api;

/**
 * The response body of {@code POST /v1/pauses}: a pause that every group has confirmed.
 *
 * @param id the opaque ID with which the reader ends the pause
 */
public record PauseView(String id) {}
