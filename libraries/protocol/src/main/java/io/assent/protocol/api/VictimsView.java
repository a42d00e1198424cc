package io.assent.protocol.api;

import java.util.List;

/**
 * The response body of {@code POST /v1/waits}.
 *
 * @param victims the reported branches that must roll back to end a deadlock
 */
public record VictimsView(List<Victim> victims) {

    /**
     * A branch that must roll back, if it is still waiting.
     *
     * @param transaction the transaction id
     * @param cycle describes the deadlock
     */
    public record Victim(String transaction, String cycle) {}
}
