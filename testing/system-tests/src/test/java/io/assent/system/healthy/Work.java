package io.assent.system.healthy;

import java.util.List;

/**
 * What one service does for an order. The services of all three languages receive it as JSON.
 *
 * @param id the ID of the row that the work inserts, which begins with the number of the order
 * @param url the base URL of the service
 * @param last whether the caller marks the call as its last one to the service
 * @param optional whether the caller marks the call as optional
 * @param calls the calls that the service makes afterwards, in order
 */
public record Work(String id, Kind kind, String url, boolean last, boolean optional, List<Work> calls) {

    /** A call requests the path of this name in lower case. */
    public enum Kind {
        /** An initiator that only calls other services. */
        NONE,
        /** Queries the table, in a GET request and in Spring with {@code @Branch(readOnly = true)}. */
        READ,
        /** Queries the table in a POST request, without such a declaration. */
        QUERY,
        /** Inserts the row. */
        WRITE,
        /** Inserts the row and then responds with 422, so that an optional call is undone. */
        DECLINE,
        /** Runs an action whose confirmation inserts the row. */
        ACTION,
        /** Inserts the row in a step of a saga. */
        STEP
    }

    /**
     * A request to an initiator.
     *
     * @param protocol the name of a commit protocol, or {@code SAGA}
     * @param keyed whether the transaction has the ID of its work as an idempotency key
     */
    public record Order(String protocol, boolean keyed, Work work) {}
}
