package io.assent.participant.internal.state;

import io.assent.protocol.TransactionId;
import java.io.FileNotFoundException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * Runs the application's {@link TransactionSynchronization} callbacks once the outcome of a distributed
 * transaction is known, in the initiating service and in called ones.
 */
public final class CompletionCallbacks {

    private static final Logger LOG = LoggerFactory.getLogger(CompletionCallbacks.class);

    /** Matches Spring's error messages for a thread without a request. That error has no exception type of its own. */
    private static final Pattern NO_REQUEST =
            Pattern.compile("No (current ServletRequestAttributes|thread-bound request)");

    /** Hibernate is optional, so its exception is recognized by name. */
    private static final String LAZY_LOADING_FAILURE = "org.hibernate.LazyInitializationException";

    private CompletionCallbacks() {}

    /**
     * Calls {@code afterCommit} if the transaction has committed, and then {@code afterCompletion}. A failure is only
     * logged, because it cannot change the outcome.
     *
     * @param status a status constant of {@link TransactionSynchronization}
     * @param transaction the transaction for the log, or null if it was never begun
     */
    public static void run(
            List<TransactionSynchronization> callbacks, int status, @Nullable TransactionId transaction) {
        try {
            if (status == TransactionSynchronization.STATUS_COMMITTED) {
                TransactionSynchronizationUtils.invokeAfterCommit(callbacks);
            }
        } catch (RuntimeException e) {
            LOG.error(
                    "An afterCommit callback failed.{} The transaction has committed: transaction={}",
                    remedy(e),
                    transaction,
                    e);
        } finally {
            afterCompletion(callbacks, status, transaction);
        }
    }

    /** Calls {@code afterCompletion}, in which Spring also runs after-commit listeners, and logs each failure. */
    public static void afterCompletion(
            List<TransactionSynchronization> callbacks, int status, @Nullable TransactionId transaction) {
        for (TransactionSynchronization callback : callbacks) {
            try {
                callback.afterCompletion(status);
            } catch (Throwable e) {
                LOG.error(
                        "A transactional listener or callback failed.{} It is not retried: transaction={}",
                        remedy(e),
                        transaction,
                        e);
            }
        }
    }

    /**
     * Returns advice for the log if the callback has used something that no longer exists: the request, an uploaded
     * file or the persistence context. The advice begins with a space, and is empty for any other failure.
     */
    private static String remedy(Throwable failure) {
        Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
        if (NO_REQUEST.matcher(String.valueOf(root.getMessage())).lookingAt()) {
            return " It runs after its request has ended. Let the event carry the values that it needs from the request.";
        }
        if (root instanceof NoSuchFileException || root instanceof FileNotFoundException) {
            return " If the file is an upload, the server has deleted it at the end of the request. Read or copy it in the"
                    + " transactional method.";
        }
        return root.getClass().getName().equals(LAZY_LOADING_FAILURE)
                ? " It cannot load lazily, because it runs after its persistence context has closed. Let the event carry"
                        + " the entity's ID, and load the entity in the listener."
                : "";
    }
}
