package io.assent.participant.internal.xa.spring;

import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.OptimisticLockingFailureException;

/**
 * Records a failed call of a retryable {@code @Branch} method whose work has been undone, so that its retry can be
 * recognized.
 *
 * @param method the method
 * @param arguments its arguments, which retry libraries pass unchanged to the next attempt
 * @param failure the exception, for messages
 * @param needsNewSnapshot whether the attempt failed because another transaction has changed what it read
 */
record FailedAttempt(Method method, List<@Nullable Object> arguments, String failure, boolean needsNewSnapshot) {

    /** MySQL's driver reports this error as a serialization failure, although a retry can succeed. */
    private static final int MYSQL_LOCK_WAIT_TIMEOUT = 1205;

    static FailedAttempt of(MethodInvocation invocation, Throwable failure) {
        return new FailedAttempt(
                invocation.getMethod(),
                Arrays.asList(invocation.getArguments()),
                failure.toString(),
                isStaleRead(failure));
    }

    /** JPA's exception is matched by name, because JPA is optional. SQL state 40001 is a serialization failure. */
    private static boolean isStaleRead(Throwable failure) {
        return failure instanceof OptimisticLockingFailureException
                || failure.getClass().getName().equals("jakarta.persistence.OptimisticLockException")
                || (NestedExceptionUtils.getMostSpecificCause(failure) instanceof SQLException cause
                        && "40001".equals(cause.getSQLState())
                        && cause.getErrorCode() != MYSQL_LOCK_WAIT_TIMEOUT);
    }

    /** Returns whether this invocation is a retry of the failed one. */
    boolean isRetriedBy(MethodInvocation invocation) {
        return method.equals(invocation.getMethod()) && arguments.equals(Arrays.asList(invocation.getArguments()));
    }
}
