package io.assent.participant.internal.advice;

import io.assent.participant.initiator.DistributedTransactional;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.stream.IntStream;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.Expression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.util.ClassUtils;

/**
 * A SpEL expression over a method's arguments that must yield the same text in every retry of a call. It is used for
 * {@link DistributedTransactional#idempotencyKey}, for a transaction's labels, and for the keys of sagas and steps.
 */
public final class IdempotencyKeyExpression {

    private static final ParameterNameDiscoverer PARAMETER_NAMES = new DefaultParameterNameDiscoverer();

    private final String subject;
    private final Expression expression;
    private final Method method;

    /** Parses an expression over the parameters of the method. */
    public IdempotencyKeyExpression(String text, Method method) {
        this("key", text, method);
    }

    /**
     * Parses an expression for something other than a key.
     *
     * @param subject the expression's name in error messages, such as "label"
     */
    public IdempotencyKeyExpression(String subject, String text, Method method) {
        this.subject = subject;
        this.expression = new SpelExpressionParser().parseExpression(text);
        this.method = method;
    }

    /** Returns the key for this invocation, or null if the expression yields none. */
    public @Nullable IdempotencyKey evaluate(MethodInvocation invocation) {
        String text = text(invocation);
        return text == null ? null : IdempotencyKey.of(text);
    }

    /** Returns the value for this invocation as text, or null if it is null or blank. */
    public @Nullable String text(MethodInvocation invocation) {
        Object result = expression.getValue(argumentsOf(invocation));
        Object value = result instanceof Optional<?> optional ? optional.orElse(null) : result;
        if (value == null) {
            return null;
        }
        if (inheritsToStringFromObject(value)) {
            throw invalid(
                    "yields a " + value.getClass().getName() + ", whose text differs between retries. Select an ID");
        }
        return value.toString().isBlank() ? null : value.toString();
    }

    private static boolean inheritsToStringFromObject(Object value) {
        return ClassUtils.getMethod(value.getClass(), "toString").getDeclaringClass() == Object.class;
    }

    /**
     * Returns the arguments as variables, and rejects any other variable. SpEL would evaluate a misspelled parameter to
     * null, which means no key, so a retry would silently run the work twice.
     */
    private EvaluationContext argumentsOf(MethodInvocation invocation) {
        return new MethodBasedEvaluationContext(
                invocation.getThis(), method, invocation.getArguments(), PARAMETER_NAMES) {
            @Override
            public @Nullable Object lookupVariable(String name) {
                requireParameter(name);
                return super.lookupVariable(name);
            }
        };
    }

    /** As elsewhere in Spring, a parameter is known by its name, and by its position as {@code #p0} or {@code #a0}. */
    private void requireParameter(String name) {
        @Nullable String[] names = PARAMETER_NAMES.getParameterNames(method);
        boolean known = IntStream.range(0, method.getParameterCount())
                .anyMatch(
                        i -> name.equals("p" + i) || name.equals("a" + i) || (names != null && name.equals(names[i])));
        if (!known) {
            throw invalid("refers to the unknown parameter #" + name
                    + ". Correct the name, compile with -parameters, or use #p0");
        }
    }

    private IllegalStateException invalid(String problem) {
        return new IllegalStateException("The " + subject + " \"" + expression.getExpressionString() + "\" of "
                + ClassUtils.getQualifiedMethodName(method) + " " + problem + ".");
    }
}
