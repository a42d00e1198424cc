package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import java.util.List;
import java.util.Optional;

/**
 * A call whose effect may differ from the result that the application has seen, such as a request that has timed out. A
 * {@link SagaWork} collects the doubts. If one of them cancels the saga, its texts become the message of the exception.
 *
 * @param cause a clause such as "its request POST /rooms has no response"
 * @param remedy a sentence that tells the developer what to change
 * @param certain whether the saga must be cancelled, as when a step is known to be affected. Otherwise the coordinator
 *     decides, because it knows who has joined the saga.
 * @param requestUrl the URL of the call if that is an HTTP request, or else the empty string
 */
record Doubt(String cause, String remedy, boolean certain, String requestUrl) {

    /**
     * The call that a doubt is about.
     *
     * @param text the start of the doubt's cause, such as "its request POST /rooms"
     * @param requestUrl the URL of an HTTP request, or else the empty string
     */
    record Subject(String text, String requestUrl) {

        /** Leaves out the URL's query and user information, which can hold secrets. */
        static Subject request(String method, String url) {
            String safeUrl = url.split("[?#]", 2)[0].replaceFirst("//[^/]*@", "//");
            return new Subject("its request " + method + " " + safeUrl, safeUrl);
        }

        static Subject step(String name) {
            return named("its step \"" + name + "\"");
        }

        static Subject nestedSaga(SagaContext saga) {
            return named("its nested saga " + saga);
        }

        static Subject named(String text) {
            return new Subject(text, "");
        }
    }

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

        /** Returns a doubt of this kind that is not certain. */
        Doubt about(Subject subject) {
            return about(subject, "");
        }

        /** Returns a doubt of this kind that is not certain, with the detail in place of the problem's {@code %s}. */
        Doubt about(Subject subject, Object detail) {
            String cause = subject.text() + " " + problem.replace("%s", detail.toString());
            return new Doubt(cause, remedy, false, subject.requestUrl());
        }
    }

    /** Returns a certain doubt with texts of its own. */
    static Doubt certainOf(String cause, String remedy) {
        return new Doubt(cause, remedy, true, "");
    }

    static Optional<Doubt> firstCertain(List<Doubt> doubts) {
        return doubts.stream().filter(Doubt::certain).findFirst();
    }

    Doubt asCertain() {
        return certainIf(true);
    }

    Doubt certainIf(boolean stepAffected) {
        return new Doubt(cause, remedy, stepAffected, requestUrl);
    }

    /** Makes this doubt certain because no coordinator can rule out a hidden step, and adds the reason for that. */
    Doubt asUnverifiable(String reason) {
        return certainOf(
                cause + ", and " + reason, remedy + " Leave a host that has no steps out of assent.propagation.hosts.");
    }

    SagaCancelledException toException(SagaContext saga) {
        return new SagaCancelledException("The saga " + saga + " is cancelled, because " + cause + ". " + remedy);
    }
}
