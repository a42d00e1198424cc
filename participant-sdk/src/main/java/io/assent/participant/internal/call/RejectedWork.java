package io.assent.participant.internal.call;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.WorkOutsideBranchException;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * Records that the SDK has rejected some work of a {@link ServedCall} with an exception, such as a write outside a
 * branch. The record is read when the response is checked. This class is thread-safe.
 *
 * <p>A rejection is <em>raised</em> when the SDK throws it. A transaction then cannot commit with a successful response,
 * even if the application catches the rejection. A rejection has <em>escaped</em> if the call's handler method has
 * ended with it. The response must then not report success, even if an exception handler sets a successful status.
 */
public final class RejectedWork {

    /** Ends the search in a circular chain of causes. */
    private static final int MAX_CAUSES = 50;

    private volatile @Nullable String raised;
    private volatile @Nullable String escaped;
    private volatile @Nullable Throwable handlerFailure;

    /** Returns the rejection that is the exception or one of its causes. */
    public static Optional<Throwable> rejectionIn(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .filter(cause -> cause instanceof WorkOutsideBranchException
                        || cause instanceof BranchRefusedException
                        || cause instanceof IllegalTransactionStateException)
                .findFirst();
    }

    /** Records the message of a rejection, which the application may have caught. */
    public void onRaised(String message) {
        raised = message;
    }

    /**
     * Records the exception of the handler.
     *
     * @param committed whether the response has been sent. It cannot be withdrawn then, and the caller may have
     *     committed already, so a rejection does not count as escaped
     */
    public void onHandlerFailure(Throwable failure, boolean committed) {
        handlerFailure = failure;
        if (!committed) {
            rejectionIn(failure).ifPresent(rejection -> escaped = rejection.getMessage());
        }
    }

    /** Returns the message that {@link #onRaised} has recorded. */
    public Optional<String> raised() {
        return Optional.ofNullable(raised);
    }

    /** Returns the message of a rejection that has escaped from the handler. */
    public Optional<String> escaped() {
        return Optional.ofNullable(escaped);
    }

    /** Returns the exception with which the handler has ended, whether it is a rejection or not, or null. */
    public @Nullable Throwable handlerFailure() {
        return handlerFailure;
    }
}
