package io.assent.participant.internal.http;

import io.assent.participant.internal.advice.AnnotationPointcuts;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns about a request that a transactional method sends from another thread, to which the transaction was not
 * propagated. Nothing links that thread to the transaction, except that the compiler names a lambda after its method.
 * The request is not rejected, because it may be meant to be independent.
 */
final class UnpropagatedCalls {

    private static final Logger LOG = LoggerFactory.getLogger(UnpropagatedCalls.class);
    private static final Pattern LAMBDA = Pattern.compile("lambda\\$(\\w+)\\$\\d+");
    private static final int MAX_FRAMES = 48;

    /** The lambdas of the application's code that have been checked. */
    private final Set<String> checked = ConcurrentHashMap.newKeySet();

    /** Checks the callers of a request that has no transaction. */
    void check() {
        List<StackWalker.StackFrame> frames = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(all -> all.limit(MAX_FRAMES).toList());
        for (StackWalker.StackFrame frame : frames) {
            Matcher lambda = LAMBDA.matcher(frame.getMethodName());
            if (lambda.matches()
                    && checked.add(frame.getClassName() + frame.getMethodName())
                    && frames.stream()
                            .noneMatch(caller -> caller.getMethodName().equals(lambda.group(1)))
                    && isTransactional(frame.getDeclaringClass(), lambda.group(1))) {
                LOG.warn(
                        "{} sends a request without the distributed transaction of its method, so the request's"
                                + " work would survive an abort."
                                + " Send it on the method's thread, or wrap the executor for Micrometer's"
                                + " context propagation.",
                        frame);
            }
        }
    }

    private static boolean isTransactional(Class<?> type, String name) {
        try {
            return Arrays.stream(type.getDeclaredMethods())
                    .filter(method -> method.getName().equals(name))
                    .anyMatch(method -> AnnotationPointcuts.isDistributed(method, type)
                            || AnnotationPointcuts.BRANCH.getMethodMatcher().matches(method, type));
        } catch (NoClassDefFoundError e) {
            return false; // The class belongs to a library with optional dependencies.
        }
    }
}
