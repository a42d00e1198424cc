package io.assent.coordinator.delivery;

import io.assent.protocol.message.Reply;
import java.util.List;

/**
 * The result of one request to an endpoint.
 *
 * @param replies the replies that could be parsed, in response order; empty unless the result is {@code OK}
 * @param error a description of the failure for operators, worded to follow the endpoint's URL; empty if the result is
 *     {@code OK}
 */
record DeliveryResult(Result result, List<Reply> replies, String error) {

    /** The kinds of result. Their lower-case names are the values of the {@code result} metric tag. */
    enum Result {
        /** The request was processed, although some messages may have no reply. */
        OK,
        /** No connection could be established, so nothing was sent. */
        REFUSED,
        /** The complete response did not arrive in time. */
        TIMEOUT,
        /** The connection or TLS handshake failed, or the request could not be made. */
        LOST,
        /** The participant processed nothing (503). */
        BUSY,
        /** The request was too large for the participant (413). */
        TOO_LARGE,
        /** The status was not 200, 413 or 503. This includes redirects, which are not followed. */
        REJECTED,
        /** The response could not be parsed or was too large. */
        MALFORMED,
        /** The endpoint is not allowed, so nothing was sent. */
        FORBIDDEN
    }

    static DeliveryResult of(List<Reply> replies) {
        return new DeliveryResult(Result.OK, replies, "");
    }

    static DeliveryResult failed(Result result, String error) {
        return new DeliveryResult(result, List.of(), error);
    }

    boolean isOk() {
        return result == Result.OK;
    }
}
