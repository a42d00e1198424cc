package io.assent.participant.internal.http.propagation;

import io.assent.participant.Branch;
import io.assent.participant.BranchOutside;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.Bytecode;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;

/**
 * Recognizes a request that a transactional method sends from another thread, to which the transaction was not
 * propagated. Nothing links that thread to the transaction, except that the compiler names a lambda after its method.
 *
 * <p>If the method waits for its tasks, the request is marked, and a {@code @Branch} method rejects it even with {@code
 * outside = LOCAL}. Otherwise there is only a warning, because nobody would see the rejection.
 */
final class UnpropagatedCalls {

    private static final Logger LOG = LoggerFactory.getLogger(UnpropagatedCalls.class);
    private static final Pattern LAMBDA = Pattern.compile("lambda\\$(\\w+)\\$\\d+");
    private static final int MAX_FRAMES = 48;

    private static final Pattern WAITS =
            Pattern.compile("java/.*(Future\\.(get|join)|\\.(invokeAll|parallel|parallelStream))");
    private static final Pattern SUSPENDS = Pattern.compile("io/assent/participant/TransactionContext\\.suspend");

    /** Whether a transactional method waits for the lambda. There is one entry for each lambda that sends requests. */
    private final Map<String, Boolean> awaited = new ConcurrentHashMap<>();

    /** Returns whether a request without a transaction is part of the work of a transactional method. */
    boolean check() {
        List<StackWalker.StackFrame> frames = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(all -> all.limit(MAX_FRAMES).toList());
        for (StackWalker.StackFrame frame : frames) {
            Matcher lambda = LAMBDA.matcher(frame.getMethodName());
            if (lambda.matches()
                    && frames.stream()
                            .noneMatch(caller -> caller.getMethodName().equals(lambda.group(1)))
                    && awaited.computeIfAbsent(
                            frame.getClassName() + frame.getMethodName(), key -> inspect(frame, lambda.group(1)))) {
                return true;
            }
        }
        return false;
    }

    private static boolean inspect(StackWalker.StackFrame lambda, String method) {
        Class<?> type = lambda.getDeclaringClass();
        if (!isTransactional(type, method) || Bytecode.calls(type, lambda.getMethodName(), SUSPENDS)) {
            return false;
        }
        LOG.warn(
                "{} sends a request without the distributed transaction of its method, so the request's work would"
                        + " survive an abort. Send it on the method's thread, or wrap the executor for Micrometer's"
                        + " context propagation. For independent work, call TransactionContext.suspend() in the"
                        + " lambda.",
                lambda);
        return Bytecode.calls(type, method, WAITS) && alwaysHasTransaction(type, method);
    }

    /** Some declarations also let the method run without a distributed transaction. */
    private static boolean alwaysHasTransaction(Class<?> type, String name) {
        return Arrays.stream(type.getDeclaredMethods())
                .filter(method -> method.getName().equals(name))
                .allMatch(method -> AnnotationPointcuts.isDistributed(method, type)
                        || Stream.of(method, type)
                                .map(element -> AnnotatedElementUtils.findMergedAnnotation(element, Branch.class))
                                .filter(Objects::nonNull)
                                .limit(1)
                                .anyMatch(branch -> branch.outside() == BranchOutside.REFUSE));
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
