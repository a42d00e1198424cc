package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/participants}.
 *
 * @param participants the endpoints of open and recently finished transactions, and those that the coordinators send
 *     messages to; unhealthy endpoints come first, then the order is by URL
 * @param missing the nodes that did not contribute their data; empty if the response is complete
 * @param problems the problems of services, the most serious first, at most 50; null from an earlier release
 */
public record ParticipantsView(
        List<Endpoint> participants,
        List<MissingNodeView> missing,
        @Nullable List<Problem> problems) {

    /** Creates a view whose problems are unknown. */
    public ParticipantsView(List<Endpoint> participants, List<MissingNodeView> missing) {
        this(participants, missing, null);
    }

    /**
     * A problem of a service that the nodes have observed.
     *
     * @since 0.1.0
     * @param code HOLDS_LOCKS if the service keeps looking up expired outcomes, CAUSES_ABORTS if it has made several
     *     transactions abort within the last minute, or ENDPOINT_DOWN if the last request to its endpoint failed
     * @param service the participant id, or the address of the service if no id is known
     * @param title a headline that names the service and the problem
     * @param message the observed facts, in full sentences
     * @param remedy the recommended action, in full sentences
     */
    public record Problem(String code, String service, String title, String message, String remedy) {}

    /**
     * The status of a participant endpoint, as seen by the node that reports the worst status for it.
     *
     * @param endpoint the endpoint URL
     * @param participants the ids of the participants at this endpoint that have a branch in an open or recently
     *     finished transaction
     * @param state UP; SLOW while a request is awaiting its response; DOWN if the last request failed; or UNKNOWN if no
     *     request was sent recently, or if the last one succeeded but the service makes transactions abort
     * @param waiting the number of messages pending for this endpoint, summed over all nodes
     * @param lastError the reason why the endpoint is not responding, or null if no problem is known
     * @param breaker the circuit breaker state: CLOSED, HALF_OPEN or OPEN; nothing is sent while it is OPEN; null if no
     *     request was sent recently
     * @param node the node that reported this status
     * @param oldest the oldest transaction that is awaiting a reply from this endpoint, or null
     */
    public record Endpoint(
            String endpoint,
            List<String> participants,
            String state,
            int waiting,
            @Nullable String lastError,
            @Nullable String breaker,
            String node,
            @Nullable Owed oldest) {}

    /**
     * A transaction that is awaiting a reply from a branch.
     *
     * @param transaction the transaction id
     * @param branch the branch whose reply is outstanding
     * @param since the time at which the transaction began, or was decided if the begin time is unknown; null if
     *     neither is known
     */
    public record Owed(
            String transaction, String branch, @Nullable String since) {}
}
