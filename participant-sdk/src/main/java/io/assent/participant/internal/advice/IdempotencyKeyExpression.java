package io.assent.participant.internal.advice;

import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.initiator.IdempotencyKey;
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

/** The SpEL expression in {@link DistributedTransactional#idempotencyKey}, in a label, or in the key of a saga or a step. */
public final class IdempotencyKeyExpression {

    private static final ParameterNameDiscoverer PARAMETER_NAMES = new DefaultParameterNameDiscoverer();

    private final String subject;
    private final Expression expression;
    private final Method method;

    /** Parses an expression over the parameters of the method. */
    public IdempotencyKeyExpression(String text, Method method) {
        this("key", text, method);
    }

    /** Parses an expression that error messages call by another noun. */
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
        EvaluationContext variables =
                new MethodBasedEvaluationContext(
                        invocation.getThis(), method, invocation.getArguments(), PARAMETER_NAMES) {
                    // SpEL would evaluate a misspelled parameter to null, which would switch the protection off.
                    @Override
                    public @Nullable Object lookupVariable(String name) {
                        requireParameter(name);
                        return super.lookupVariable(name);
                    }
                };
        Object value = expression.getValue(variables);
        Object key = value instanceof Optional<?> optional ? optional.orElse(null) : value;
        if (key != null && ClassUtils.getMethod(key.getClass(), "toString").getDeclaringClass() == Object.class) {
            throw invalid(
                    "yields a " + key.getClass().getName() + ", whose text differs between retries. Select an ID");
        }
        return key == null || key.toString().isBlank() ? null : key.toString();
    }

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
