package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.state.ContextState;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.OptimisticLockingFailureException;

/**
 * Remembers, for each request, a {@code @Branch} method that has failed and that a retry annotation may call again.
 *
 * <p>The work of the failed attempt has been undone, and the branch stays open for the retry. If the application
 * catches the exception instead, the transaction would commit without that work. The branch therefore rolls back if the
 * request first begins any other unit in it, or responds without the retry. No entry outlasts the response. This class
 * is thread-safe.
 */
final class PendingRetries {

    /** MySQL's driver reports this error as a serialization failure, although its retry needs no new snapshot. */
    private static final int MYSQL_LOCK_WAIT_TIMEOUT = 1205;

    /**
     * A failed call of a retryable {@code @Branch} method.
     *
     * @param arguments its arguments, which retry libraries pass unchanged to the next attempt
     * @param failure the exception, for messages
     * @param needsNewSnapshot whether the attempt failed because another transaction has changed what it read
     */
    record FailedAttempt(Method method, List<@Nullable Object> arguments, String failure, boolean needsNewSnapshot) {}

    private final Map<TransactionContext, FailedAttempt> attempts = new ConcurrentHashMap<>();

    void add(OwnMember member, MethodInvocation call, Throwable failure) {
        List<@Nullable Object> arguments = Arrays.asList(call.getArguments());
        attempts.put(
                member.context(),
                new FailedAttempt(call.getMethod(), arguments, FailureText.of(failure), isStaleRead(failure)));
        ContextState.of(member.context()).beforeAnswer(() -> abortIfPending(member));
    }

    /**
     * Returns whether another transaction has changed what the attempt read. JPA's exception is matched by name,
     * because JPA is optional. SQL state 40001 is a serialization failure.
     */
    private static boolean isStaleRead(Throwable failure) {
        return failure instanceof OptimisticLockingFailureException
                || failure.getClass().getName().equals("jakarta.persistence.OptimisticLockException")
                || (NestedExceptionUtils.getMostSpecificCause(failure) instanceof SQLException cause
                        && "40001".equals(cause.getSQLState())
                        && cause.getErrorCode() != MYSQL_LOCK_WAIT_TIMEOUT);
    }

    /** Removes and returns the failed attempt that this invocation retries, if there is one. */
    Optional<FailedAttempt> takeRetriedBy(TransactionContext context, MethodInvocation invocation) {
        return Optional.ofNullable(attempts.get(context))
                .filter(failed -> failed.method().equals(invocation.getMethod())
                        && failed.arguments().equals(Arrays.asList(invocation.getArguments()))
                        && attempts.remove(context, failed));
    }

    /**
     * Fails the branch if the request continues without having retried its failed attempt. An optional call postpones
     * the abort instead, until the status of its response is known.
     */
    void abortIfPending(OwnMember member) {
        FailedAttempt failed = attempts.remove(member.context());
        if (failed == null) {
            return;
        }
        String reason = "a business call failed: " + failed.failure();
        if (!member.deferAbort(reason)) {
            member.voteNo(reason);
            member.rollBack();
        }
    }
}
