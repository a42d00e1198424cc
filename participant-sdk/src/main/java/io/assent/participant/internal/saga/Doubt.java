package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import java.util.List;

/**
 * A call whose effect may differ from the result that the application has seen.
 *
 * @param cause a clause such as "its request POST /rooms has no response"
 * @param certain whether a step is known to be affected. Otherwise the coordinator decides, because it knows who has
 *     joined the saga.
 */
record Doubt(String cause, String remedy, boolean certain) {

    /** What has happened to a call, and what the application can do about it. */
    enum Kind {
        NO_RESPONSE(
                "has no response",
                "Wait for the request, and repeat it with the same URL and body if it fails. To continue without it,"
                        + " make it within Sagas.attempt."),
        ERROR_STATUS(
                "failed with status %s",
                "Repeat the request until it succeeds, or make it within Sagas.attempt, which compensates its steps."),
        SUCCESS_STATUS(
                "failed in the called service, which responded with status %s",
                "Make that service respond with 4xx or 5xx, or let it run an optional step within Sagas.attempt."),
        IGNORED_DOWNSTREAM(
                "reached a service that ignored a call with an unknown outcome",
                "Let that service fail with its call, or make the call there within Sagas.attempt."),
        NESTED_TWICE(
                "was retried, and each attempt may have closed a nested saga",
                "Make each attempt within Sagas.attempt."),
        HEADERS_REPLACED(
                "passed an interceptor that replaced " + SagaContext.HEADER + " or " + SagaCall.HEADER,
                "Exclude both from the headers that the interceptor copies."),
        REPLAYED(
                "received the response of another saga, which a cache or a gateway has replayed",
                "Let every request with the header " + SagaContext.HEADER + " reach its service."),
        INCOMPLETE("has an incomplete response", "Repeat the request, or make it within Sagas.attempt."),
        UNREADABLE(
                "succeeded, but the client failed to read its response",
                "Correct the type or the converter that reads the response."),
        TASK_FAILED(
                "succeeded, but %s failed or timed out",
                "Repeat that work, or run it within Sagas.attempt and put any fallback outside the attempt."),
        NOT_AWAITED("succeeded, but the saga has not waited for %s", "Wait for it before the saga ends."),
        FAILED_AFTER_CALL(
                "failed after calling another step",
                "Call it again and give the other step a key, or call it within Sagas.attempt."),
        FAILED_AFTER_COMMIT(
                "failed after it may have committed", "Call it again, which returns its result if it has committed."),
        END_FAILED("did not %s", "Let that exception propagate, or repeat the request with Sagas."),
        UNCOMPENSATED(
                "has a compensation that has failed, or has not finished within assent.initiator.timeout",
                "The console shows that step and its error."),
        TOO_MANY("has more than %s calls in doubt", "Split the work into several sagas.");

        private final String problem;
        private final String remedy;

        Kind(String problem, String remedy) {
            this.problem = problem;
            this.remedy = remedy;
        }

        Doubt of(String subject, boolean certain) {
            return of(subject, "", certain);
        }

        Doubt of(String subject, Object detail, boolean certain) {
            return new Doubt(subject + " " + problem.replace("%s", detail.toString()), remedy, certain);
        }
    }

    /**
     * Explains a coordinator's refusal to keep a participant.
     *
     * @param link the participant's {@code compensate} URL
     * @param candidates the calls that may have reached it
     */
    static Doubt ofRefusal(String link, List<Doubt> candidates) {
        String participant = participantOf(link);
        String host = participant.replaceFirst("^(\\w+://[^/]+).*", "$1/");
        Doubt call = candidates.stream()
                .filter(doubt -> doubt.cause.contains(host))
                .findFirst()
                .orElse(candidates.isEmpty() ? null : candidates.getFirst());
        if (call == null) {
            return new Doubt(
                    "the result of the step " + participant + " has not reached it",
                    "Its service must finish the step before it responds, and the response must reach the saga with"
                            + " the header " + SagaCall.EFFECTS_HEADER + " and without a redirect."
                            + " Calls of Sagas.run with equal requests must not overlap.",
                    true);
        }
        return participant.equals(link.strip())
                ? call.unverified("the participant " + participant + ", which has no receipts, may have executed it")
                : new Doubt(call.cause + ", and the step " + participant + " may be in effect", call.remedy, true);
    }

    /** Explains a coordinator's refusal to keep a participant in a saga with an idempotency key. */
    static Doubt ofKeyed(String link, List<Doubt> candidates) {
        String participant = participantOf(link);
        if (participant.equals(link.strip())) {
            return new Doubt(
                    "it has an idempotency key, and the participant " + participant + " has no receipts",
                    "A repeated call could run that participant twice. Remove the key, or make the work a step of"
                            + " Assent's SDK or clients.",
                    true);
        }
        return candidates.isEmpty()
                ? new Doubt(
                        "this execution has not received the result of the step " + participant,
                        "If an earlier call with the idempotency key has run that step, repeat the call, which starts a"
                                + " new saga. Otherwise, the step must finish before its service responds, and the"
                                + " headers Assent-* must pass in both directions.",
                        true)
                : ofRefusal(link, candidates);
    }

    /** Explains why a saga with an idempotency key cannot close without a strict close. */
    static Doubt ofUncheckedKey(String reason) {
        return new Doubt(
                "it has an idempotency key, and " + reason + " its steps",
                "Upgrade the coordinators, and let any proxy forward the route strict-close.",
                true);
    }

    /** Explains a coordinator's refusal to keep a step beside an equal one of a successful run. */
    static Doubt ofSurplus(String link) {
        return new Doubt(
                "the step " + participantOf(link) + " may have run twice, once for a Sagas.run that has not succeeded",
                "Repeat failed work before you close the saga. If a request arrived after its repetition, raise the"
                        + " client's timeout.",
                true);
    }

    private static String participantOf(String link) {
        return link.strip().replaceFirst("/[0-9a-f]{64}/compensate$", "");
    }

    /** Returns this doubt with the reason why no coordinator can exclude a hidden step. */
    Doubt unverified(String reason) {
        return new Doubt(
                cause + ", and " + reason,
                remedy + " Leave a host that has no steps out of assent.propagation.hosts.",
                true);
    }

    SagaCancelledException toException(SagaContext saga) {
        return new SagaCancelledException("The saga " + saga + " is cancelled, because " + cause + ". " + remedy);
    }
}
