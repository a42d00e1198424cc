package io.assent.participant.internal.saga;

import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.internal.http.coordinator.TextRequests;
import io.assent.participant.internal.http.coordinator.TextRequests.Reply;
import io.assent.participant.internal.http.coordinator.TextRequests.Request;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaEndedException;
import io.assent.participant.saga.SagaException;
import io.assent.participant.saga.SagaOutcomeUnknownException;
import io.assent.participant.saga.SagaStatus;
import io.assent.protocol.api.LraHeaders;
import io.assent.protocol.saga.EquivalentStep;
import io.assent.protocol.saga.SagaLimits;
import io.assent.protocol.wire.LraPaths;
import io.assent.protocol.wire.Urls;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;

/**
 * Sends the requests about sagas to the coordinators, and translates the responses into results and exceptions. The
 * routes are those of MicroProfile LRA (Long Running Actions), with Assent's extensions. This class has no state, and
 * leaves all decisions about a saga to its callers.
 *
 * <p>A <i>receipt</i> is a value in a step's response, with which the initiator shows that it has received the step's
 * result. A step for which the initiator presents no receipt is <i>hidden</i>: it may be in effect without the
 * application knowing. The parameters named {@code receipts} are the request headers that present the receipts.
 */
record LraRequests(TextRequests requests) {

    /** The beginning of the body with which a coordinator reports a saga as unknown, as after deleting it. */
    private static final String FORGOTTEN = "The saga is unknown.";

    /** The response to a close request. */
    sealed interface CloseResult {}

    /** The saga is no longer active. It may have been cancelled before the request arrived. */
    record Ended(SagaStatus status) implements CloseResult {}

    /** The saga stays active, because no receipt accounts for this step (rules S14 and S15). */
    record HiddenStep(RefusedParticipant participant) implements CloseResult {}

    /** The saga stays active, because a failed run has left this duplicate of a step (rule S17). */
    record SurplusStep(RefusedParticipant participant) implements CloseResult {}

    /**
     * A {@linkplain LraRequests#closeStrictly strict close} has had no effect, because the coordinator is too old for
     * it, or a proxy has responded.
     */
    record Unchecked(String reason) implements CloseResult {}

    /** Returns how long a request is retried. */
    Duration timeout() {
        return requests.timeout();
    }

    /**
     * Starts a saga.
     *
     * @param key the business key, or a blank string
     * @throws SagaEndedException if the parent is not active
     */
    SagaContext start(String name, String key, Duration timeout, @Nullable SagaContext parent) {
        String target = LraPaths.START + "?ClientID=" + encode(name) + "&TimeLimit=" + timeout.toMillis()
                + (key.isBlank() ? "" : "&Key=" + encode(cut(key, SagaLimits.KEY)))
                + (parent == null ? "" : "&ParentLRA=" + encode(parent.url()));
        Reply reply = requests.send(new Request(HttpMethod.POST, target, Map.of(), /* essential= */ false));
        if (parent != null && isEndedOrUnknown(reply)) {
            throw ended("The saga \"" + name + "\" cannot start in its parent " + parent, reply);
        }
        if (reply.status() != HttpStatus.CREATED.value()) {
            throw rejected("start the saga \"" + name + "\"", reply);
        }
        return SagaContext.of(reply.body().strip());
    }

    /**
     * Registers the callbacks of a step. Returns the steps that other attempts of the same call have run in other
     * nested sagas.
     *
     * @param link the base URL of the step's callbacks
     * @param table the identity of the table that has the step's record
     * @param data the text that the coordinator stores with the step, such as its receipts, or the empty string to keep
     *     the stored text
     * @throws SagaEndedException if the saga is not active
     */
    List<EquivalentStep> join(SagaContext saga, String step, String link, String table, String data) {
        String links = Stream.of("compensate", "complete", "forget")
                .map(relation -> "<" + link + "/" + relation + (relation.equals("compensate") ? "?table=" + table : "")
                        + ">; rel=\"" + relation + "\"")
                .collect(Collectors.joining(", "));
        Reply reply = requests.send(new Request(
                HttpMethod.PUT,
                Urls.expand(LraPaths.SAGA, saga.id()),
                Map.of(HttpHeaders.LINK, links, LraHeaders.PARTICIPANT_DATA, data),
                /* essential= */ false));
        if (isEndedOrUnknown(reply)) {
            throw ended("The step \"" + step + "\" cannot join the saga " + saga, reply);
        }
        if (reply.status() != HttpStatus.OK.value()) {
            throw rejected("add the step \"" + step + "\" to the saga " + saga, reply);
        }
        return EquivalentStep.parse(reply.body());
    }

    /**
     * Presents the receipts of a {@code Sagas.run} without closing the saga, and returns a hidden step if the
     * coordinator names one. Only a response with the saga's status shows that there is no such step, so any other
     * response causes an exception. The request also tells the coordinator that the run has succeeded (rule S17).
     */
    Optional<RefusedParticipant> findHiddenStep(SagaContext saga, Map<String, String> receipts) {
        Reply reply = requestStatus(saga, receipts);
        if (isEndedOrUnknown(reply)) {
            throw ended("The work has run in the saga " + saga, reply);
        }
        if (isConflict(reply)) {
            return Optional.of(refusedIn(reply));
        }
        if (statusIn(reply).isEmpty()) {
            throw rejected("check the steps of the saga " + saga + ", so repeat the work or cancel the saga", reply);
        }
        return Optional.empty();
    }

    /** Closes the saga without presenting receipts. */
    CloseResult closeWithoutReceipts(SagaContext saga) {
        Reply reply = requestEnd(saga, LraPaths.CLOSE, Map.of());
        // A conflict is about a surplus step only if its body is that step's URL.
        boolean namesParticipant = isConflict(reply) && reply.body().startsWith("http");
        return namesParticipant ? new SurplusStep(refusedIn(reply)) : new Ended(statusAfterEnd(saga, "close", reply));
    }

    /** Closes the saga if the receipts account for this initiator's steps (rule S14). */
    CloseResult close(SagaContext saga, Map<String, String> receipts) {
        Reply reply = requestEnd(saga, LraPaths.CLOSE, receipts);
        return isConflict(reply) ? new HiddenStep(refusedIn(reply)) : new Ended(statusAfterEnd(saga, "close", reply));
    }

    /**
     * Closes the saga if the receipts account for all participants (rule S15). This request has a route of its own, so
     * that a coordinator without the check does not close the saga.
     */
    CloseResult closeStrictly(SagaContext saga, Map<String, String> receipts) {
        Reply reply = requestEnd(saga, LraPaths.STRICT_CLOSE, receipts);
        if (isConflict(reply)) {
            return new HiddenStep(refusedIn(reply));
        }
        if (statusIn(reply).isPresent()) {
            return new Ended(statusAfterEnd(saga, "close", reply));
        }
        return new Unchecked(
                reply.status() == HttpStatus.NOT_FOUND.value()
                        ? "the coordinator is too old to check"
                        : "the coordinator's URL responded with status " + reply.status() + " instead of checking");
    }

    /** Cancels the saga unless it has closed, and returns its status. */
    SagaStatus cancel(SagaContext saga, String cause, String text) {
        Map<String, String> reason =
                Map.of(LraHeaders.REASON, (cause + " " + encode(cut(text, SagaLimits.REASON))).strip());
        return statusAfterEnd(saga, "cancel", requestEnd(saga, LraPaths.CANCEL, reason));
    }

    /**
     * Sends a request to close or cancel. It is marked as essential, which means that it is retried even while no
     * coordinator is reachable.
     */
    private Reply requestEnd(SagaContext saga, String route, Map<String, String> headers) {
        try {
            String target = Urls.expand(route, saga.id());
            return requests.send(new Request(HttpMethod.PUT, target, headers, /* essential= */ true));
        } catch (CoordinatorUnavailableException e) {
            throw unknown(saga, route.equals(LraPaths.CANCEL) ? "cancel" : "close", String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Returns the status after a request to close or cancel. If the saga had already ended, the coordinator may reject
     * the request, and the body of that rejection is the status.
     */
    private static SagaStatus statusAfterEnd(SagaContext saga, String verb, Reply reply) {
        if (!isEndedOrUnknown(reply) && !HttpStatusCode.valueOf(reply.status()).is2xxSuccessful()) {
            throw rejected(verb + " the saga " + saga, reply);
        }
        return statusIn(reply)
                .filter(found -> found != SagaStatus.ACTIVE)
                .orElseThrow(() -> unknown(saga, verb, describe(reply), null));
    }

    /** Returns the status of the saga, or empty if the coordinators do not know it. */
    Optional<SagaStatus> status(SagaContext saga) {
        Reply reply = requestStatus(saga, Map.of());
        return reply.status() == HttpStatus.NOT_FOUND.value() && !reply.isProblem()
                ? Optional.empty()
                : Optional.of(statusIn(reply).orElseThrow(() -> rejected("report the status of the saga", reply)));
    }

    /**
     * Returns the status of an idempotency key's saga, or empty if the coordinators have forgotten the saga. An empty
     * result lets the key's work run again, so only a coordinator's own 404 yields it, never that of a proxy (rule
     * S21).
     *
     * @throws SagaOutcomeUnknownException if the saga belongs to another cluster, or if after a restore from a backup
     *     it is missing or held for an operator
     */
    Optional<SagaStatus> statusOfKey(SagaContext saga) {
        Reply reply = requestStatus(saga, Map.of());
        if (reply.status() == HttpStatus.NOT_FOUND.value() && reply.body().startsWith(FORGOTTEN)) {
            return Optional.empty();
        }
        if (reply.status() == HttpStatus.PRECONDITION_FAILED.value()) {
            throw new SagaOutcomeUnknownException(
                    saga.url(),
                    "The saga " + saga + " has the same idempotency key, and may have closed. " + describe(reply)
                            + " If it is missing and none of its steps is in effect, free the key with: DELETE FROM"
                            + " assent_saga_key WHERE saga_url LIKE '%" + saga + "%'",
                    null);
        }
        return Optional.of(statusIn(reply).orElseThrow(() -> rejected("report the status of the saga " + saga, reply)));
    }

    boolean isCancelledByOperator(SagaContext saga) {
        return LraHeaders.REASON_OPERATOR.equals(requestStatus(saga, Map.of()).reason());
    }

    private Reply requestStatus(SagaContext saga, Map<String, String> headers) {
        String target = Urls.expand(LraPaths.STATUS, saga.id());
        return requests.send(new Request(HttpMethod.GET, target, headers, /* essential= */ false));
    }

    /** Parses the body as a saga's status, which LRA spells as in {@code FailedToClose}. Otherwise returns empty. */
    private static Optional<SagaStatus> statusIn(Reply reply) {
        return Arrays.stream(SagaStatus.values())
                .filter(status -> status.name()
                        .replace("_", "")
                        .equalsIgnoreCase(reply.body().strip()))
                .findFirst();
    }

    /** The body of a response with status 409 is the {@code compensate} URL of a participant. */
    private static RefusedParticipant refusedIn(Reply reply) {
        return RefusedParticipant.of(reply.body());
    }

    private static boolean isConflict(Reply reply) {
        return reply.status() == HttpStatus.CONFLICT.value();
    }

    /**
     * Returns whether the saga has ended or is unknown. A coordinator says so in plain text. The same status with
     * problem details reports a missing route, and can come from a gateway.
     */
    private static boolean isEndedOrUnknown(Reply reply) {
        return !reply.isProblem()
                && (reply.status() == HttpStatus.NOT_FOUND.value()
                        || reply.status() == HttpStatus.PRECONDITION_FAILED.value());
    }

    private static String cut(String text, int length) {
        return text.length() > length ? text.substring(0, length) : text;
    }

    private static String encode(String value) {
        return URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20");
    }

    private static String describe(Reply reply) {
        return "The coordinator responded with status " + reply.status() + ": " + reply.body();
    }

    private static SagaEndedException ended(String failure, Reply reply) {
        return new SagaEndedException(
                failure + ", which has ended or is unknown to assent.coordinators. " + describe(reply));
    }

    private static SagaException rejected(String operation, Reply reply) {
        return new SagaException("Unable to " + operation + ". " + describe(reply), null);
    }

    private static SagaOutcomeUnknownException unknown(
            SagaContext saga, String operation, String reason, @Nullable Throwable cause) {
        return new SagaOutcomeUnknownException(
                saga.url(),
                "The outcome of the saga " + saga + " is unknown after the request to " + operation + " it. " + reason,
                cause);
    }
}
