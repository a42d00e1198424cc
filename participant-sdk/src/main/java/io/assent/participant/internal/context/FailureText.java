package io.assent.participant.internal.context;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.springframework.http.ProblemDetail;
import org.springframework.web.ErrorResponse;

/**
 * Describes an exception for a text that leaves the service, such as the reason for an abort.
 *
 * <p>The message of a database, a library or the application can quote a customer's data. The description therefore has
 * only the exception's type, its SQL state, and a message that the SDK has written. An application can {@linkplain
 * Policy declare} that all its messages are public.
 */
public final class FailureText {

    private static final String SDK = "io.assent.participant.";

    /** Ends the search in a circular chain of causes. */
    private static final int MAX_CAUSES = 50;

    /** The SQL states to which a caller may react, in PostgreSQL's words. */
    private static final Map<String, String> MEANINGS =
            Map.of("23505", ": duplicate key", "40001", ": could not serialize access", "40P01", ": deadlock detected");

    private static final AtomicInteger APPLICATIONS = new AtomicInteger();
    private static final AtomicInteger WITH_PUBLIC_MESSAGES = new AtomicInteger();

    private FailureText() {}

    /** The declaration of a running application. If several share a JVM, messages are public only if all agree. */
    public static final class Policy implements AutoCloseable {

        private final boolean publicMessages;

        public Policy(boolean publicMessages) {
            this.publicMessages = publicMessages;
            APPLICATIONS.incrementAndGet();
            WITH_PUBLIC_MESSAGES.addAndGet(publicMessages ? 1 : 0);
        }

        @Override
        public void close() {
            WITH_PUBLIC_MESSAGES.addAndGet(publicMessages ? -1 : 0);
            APPLICATIONS.decrementAndGet();
        }
    }

    public static String of(Throwable failure) {
        return of(failure, WITH_PUBLIC_MESSAGES.get() >= Math.max(1, APPLICATIONS.get()));
    }

    static String of(Throwable failure, boolean publicMessages) {
        List<Throwable> chain = Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .toList();
        if (publicMessages) {
            return withReadableProblems(failure.toString(), chain);
        }
        if (isOwn(failure)) {
            return withoutForeignMessages(failure.toString(), chain);
        }
        // A library may only have wrapped a rejection, whose message has the remedy.
        return failure.getClass().getName()
                + chain.stream()
                        .filter(FailureText::isOwn)
                        .findFirst()
                        .map(own -> ": " + withoutForeignMessages(String.valueOf(own.getMessage()), chain))
                        .orElseGet(() -> sqlStateIn(chain));
    }

    /** The message of an {@link ErrorResponse} lists all fields of its problem. Only the explanation is kept. */
    private static String withReadableProblems(String text, List<Throwable> chain) {
        String result = text;
        for (Throwable cause : chain) {
            if (cause instanceof ErrorResponse response) {
                ProblemDetail problem = response.getBody();
                String explanation = problem.getDetail() != null ? problem.getDetail() : problem.getTitle();
                result = result.replace(problem.toString(), Objects.requireNonNullElse(explanation, "no detail"));
            }
        }
        return result;
    }

    /** Returns whether the SDK has created the exception, or defines its type and thereby who reads its message. */
    private static boolean isOwn(Throwable failure) {
        StackTraceElement[] trace = failure.getStackTrace();
        return failure.getClass().getName().startsWith(SDK)
                || (trace.length > 0 && trace[0].getClassName().startsWith(SDK));
    }

    /** A message of the SDK may quote that of its cause. */
    private static String withoutForeignMessages(String text, List<Throwable> chain) {
        String result = text;
        for (Throwable cause : chain) {
            String message = cause.getMessage();
            if (message != null && !message.isBlank() && !isOwn(cause)) {
                result = result.replace(message, "..." + sqlStateIn(chain));
            }
        }
        return result;
    }

    private static String sqlStateIn(List<Throwable> chain) {
        return chain.stream()
                .flatMap(cause -> Stream.ofNullable(cause instanceof SQLException sql ? sql.getSQLState() : null))
                .findFirst()
                .map(state -> " (SQL state " + state + MEANINGS.getOrDefault(state, "") + ")")
                .orElse("");
    }
}
