package io.assent.participant.internal.branch;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

/**
 * Records a failed call of a retryable {@code @Branch} method whose work has been undone, so that its retry can be
 * recognized.
 *
 * @param method the method
 * @param arguments its arguments, which retry libraries pass unchanged to the next attempt
 * @param failure the exception, for messages
 */
record FailedAttempt(Method method, List<@Nullable Object> arguments, String failure) {

    static FailedAttempt of(MethodInvocation invocation, Throwable failure) {
        return new FailedAttempt(invocation.getMethod(), Arrays.asList(invocation.getArguments()), failure.toString());
    }

    /** Returns whether this invocation is a retry of the failed one. */
    boolean isRetriedBy(MethodInvocation invocation) {
        return method.equals(invocation.getMethod()) && arguments.equals(Arrays.asList(invocation.getArguments()));
    }
}
