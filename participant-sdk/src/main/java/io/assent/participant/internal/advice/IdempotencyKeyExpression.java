package io.assent.participant.internal.advice;

import io.assent.participant.initiator.DistributedTransactional;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.Elvis;
import org.springframework.expression.spel.ast.Literal;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Ternary;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/**
 * A SpEL expression over a method's arguments that must yield the same text in every retry of a call. It is used for
 * {@link DistributedTransactional#idempotencyKey}, for a transaction's labels, and for the keys of sagas and steps.
 */
public final class IdempotencyKeyExpression {

    private static final ParameterNameDiscoverer PARAMETER_NAMES = new DefaultParameterNameDiscoverer();

    private final String subject;
    private final SpelExpression expression;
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
        this.expression = new SpelExpressionParser().parseRaw(text);
        this.method = method;
    }

    /** Parses the attribute {@code idempotencyKey} of an annotation, and returns null if it is empty. */
    public static @Nullable IdempotencyKeyExpression ofIdempotencyKey(String text, Method method) {
        if (text.isEmpty()) {
            return null;
        }
        IdempotencyKeyExpression key = new IdempotencyKeyExpression(text, method);
        if (ResponseObservers.isParameterOf(method)) {
            throw key.invalid("is on a gRPC method, so a repeated call would have no response. Move it to a method of"
                    + " another bean that returns the result, with storeResult = true");
        }
        return key;
    }

    /** Parses the attribute {@code fingerprint} of an annotation, and returns null if it is empty. */
    public static @Nullable IdempotencyKeyExpression ofFingerprint(String text, boolean hasKey, Method method) {
        if (text.isEmpty()) {
            return null;
        }
        IdempotencyKeyExpression fingerprint = new IdempotencyKeyExpression("fingerprint", text, method);
        if (!hasKey) {
            throw fingerprint.invalid("has no effect without a key. Add idempotencyKey");
        }
        return fingerprint;
    }

    /**
     * Like {@link #text}, for a value that identifies a request. SpEL would concatenate a missing part into a key that
     * different requests share, and an object without a text into one that differs between retries.
     */
    public @Nullable String key(MethodInvocation invocation) {
        EvaluationContext arguments = argumentsOf(invocation);
        ExpressionState state = new ExpressionState(arguments);
        List<SpelNode> parts = partsOf(expression.getAST(), state).toList();
        if (parts.size() > 1) {
            List<String> variables = parts.stream()
                    .filter(part -> !(part instanceof Literal))
                    .map(part -> textOfPart(part.getValue(state)))
                    .toList();
            if (!variables.isEmpty() && variables.stream().allMatch(String::isBlank)) {
                throw invalid("has only blank variables, so different requests would share it. Require a value");
            }
        }
        return textIn(arguments);
    }

    /** Returns the operands that the expression adds up for these arguments. */
    private static Stream<SpelNode> partsOf(SpelNode node, ExpressionState state) {
        return switch (node) {
            case OpPlus _ ->
                IntStream.range(0, node.getChildCount())
                        .mapToObj(node::getChild)
                        .flatMap(part -> partsOf(part, state));
            case Ternary _
            when node.getChild(0).getValue(state) instanceof Boolean condition ->
                partsOf(node.getChild(condition ? 1 : 2), state);
            case Elvis _ -> partsOf(node.getChild(isAbsent(node.getChild(0).getValue(state)) ? 1 : 0), state);
            default -> Stream.of(node);
        };
    }

    private static boolean isAbsent(@Nullable Object operand) {
        Object value = ObjectUtils.unwrapOptional(operand);
        return value == null || "".equals(value);
    }

    private String textOfPart(@Nullable Object part) {
        Object value = ObjectUtils.unwrapOptional(part);
        if (value == null) {
            throw invalid("has a null part, which different requests would share. Require that value, or give it a"
                    + " default, as in (#coupon ?: 'null')");
        }
        return value.getClass().isArray() ? ObjectUtils.nullSafeToString(value) : textOf(value);
    }

    /** Returns the value for this invocation as text, or null if it is null or blank. */
    public @Nullable String text(MethodInvocation invocation) {
        return textIn(argumentsOf(invocation));
    }

    private @Nullable String textIn(EvaluationContext arguments) {
        Object result = expression.getValue(arguments);
        Object value = result instanceof Optional<?> optional ? optional.orElse(null) : result;
        String text = value == null ? "" : textOf(value);
        return text.isBlank() ? null : text;
    }

    private String textOf(Object value) {
        if (ClassUtils.getMethod(value.getClass(), "toString").getDeclaringClass() == Object.class) {
            throw invalid(
                    "yields a " + value.getClass().getName() + ", whose text differs between retries. Select an ID");
        }
        return value.toString();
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
