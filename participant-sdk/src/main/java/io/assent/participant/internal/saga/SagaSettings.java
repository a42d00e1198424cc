package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.IdempotencyKeyExpression;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.participant.internal.value.ResultCodec;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaDefinition;
import io.assent.participant.saga.SagaPropagation;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.GenericTypeResolver;
import org.springframework.expression.ParseException;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringValueResolver;

/**
 * The settings of one {@link Saga} method, with placeholders resolved.
 *
 * @param key the expression of the business key, by which operators find the saga
 * @param signature the parameter types of an overloaded method that uses the default saga name, otherwise null. It
 *     precedes the declared fingerprint
 * @param returnsFuture whether the method has {@code @Async} and returns a future
 * @param result stores the result for a repeated call, or null
 * @param arguments stores the arguments of a call that the service is to finish by itself, or null
 */
record SagaSettings(
        String name,
        @Nullable IdempotencyKeyExpression key,
        @Nullable IdempotencyKeyExpression idempotencyKey,
        @Nullable IdempotencyKeyExpression fingerprint,
        @Nullable String signature,
        Duration timeout,
        SagaPropagation propagation,
        boolean returnsFuture,
        @Nullable ResultCodec result,
        FinalExceptions finalExceptions,
        @Nullable StepArguments arguments) {

    static SagaSettings of(Saga annotation, Class<?> type, Method method, StringValueResolver placeholders) {
        String name = annotation.name().isEmpty() ? type.getSimpleName() + "." + method.getName() : annotation.name();
        Duration timeout =
                DurationStyle.detectAndParse(String.valueOf(placeholders.resolveStringValue(annotation.timeout())));
        LraClient.checkSettings(name, timeout);
        Method specific = AopUtils.getMostSpecificMethod(method, type);
        boolean returnsFuture = AnnotationPointcuts.isAsyncWithFuture(type, specific);
        boolean hasKey = !annotation.idempotencyKey().isEmpty();
        if (!hasKey && (annotation.storeResult() || annotation.finalFor().length > 0 || annotation.autoResume())) {
            throw new IllegalArgumentException("storeResult, finalFor and autoResume need an idempotencyKey. Add one.");
        }
        if (hasKey && annotation.propagation() == SagaPropagation.MANDATORY) {
            throw new IllegalArgumentException("A nested saga cannot have an idempotency key, because its parent"
                    + " could cancel it after it has closed. Give the key to the top-level saga.");
        }
        return new SagaSettings(
                name,
                annotation.key().isEmpty()
                        ? null
                        : parse(() -> new IdempotencyKeyExpression(annotation.key(), specific)),
                parse(() -> IdempotencyKeyExpression.ofIdempotencyKey(annotation.idempotencyKey(), specific)),
                IdempotencyKeyExpression.ofFingerprint(
                        annotation.fingerprint(), !annotation.idempotencyKey().isEmpty(), specific),
                annotation.name().isEmpty() ? signatureIfOverloaded(type, specific) : null,
                timeout,
                annotation.propagation(),
                returnsFuture,
                annotation.storeResult() ? resultCodec(specific, type, returnsFuture, name) : null,
                new FinalExceptions(List.of(annotation.finalFor())),
                annotation.autoResume() ? storedArguments(specific, type, name) : null);
    }

    private static ResultCodec resultCodec(Method method, Class<?> type, boolean returnsFuture, String name) {
        if (method.getReturnType() == void.class) {
            throw new IllegalArgumentException("A void method has no result to store. Remove storeResult.");
        }
        Type declared = GenericTypeResolver.resolveType(method.getGenericReturnType(), type);
        return ResultCodec.ofCall(
                returnsFuture && declared instanceof ParameterizedType future
                        ? future.getActualTypeArguments()[0]
                        : declared,
                name);
    }

    private static StepArguments storedArguments(Method method, Class<?> type, String name) {
        return new StepArguments(
                StepSignature.parametersOf(method, type, " of the saga \"" + name + "\"", JsonCodec.newMapper()),
                StepArguments.Form.BY_NAME);
    }

    /**
     * Returns the parameter types of an overloaded method, or null for any other method. Overloads share their
     * default saga name. Without a fingerprint, a call would therefore count as done once another overload has
     * closed a saga with the same idempotency key.
     */
    private static @Nullable String signatureIfOverloaded(Class<?> type, Method method) {
        long namesakes = SagaMethods.annotatedMethods(ClassUtils.getUserClass(type)).stream()
                .filter(other -> other.getName().equals(method.getName()))
                .count();
        return namesakes > 1 ? Arrays.toString(method.getParameterTypes()) : null;
    }

    private static @Nullable IdempotencyKeyExpression parse(Supplier<@Nullable IdempotencyKeyExpression> parser) {
        try {
            return parser.get();
        } catch (ParseException e) {
            throw new IllegalArgumentException("The key must be a SpEL expression: " + e.getMessage(), e);
        }
    }

    SagaDefinition definitionOf(MethodInvocation invocation) {
        String request = Stream.of(signature, fingerprint == null ? null : fingerprint.text(invocation))
                .filter(Objects::nonNull)
                .collect(Collectors.joining("\n"));
        return SagaDefinition.of(name, timeout)
                .withKey(key == null ? null : key.text(invocation))
                .withIdempotencyKey(
                        idempotencyKey == null ? null : idempotencyKey.key(invocation),
                        request.isEmpty() ? null : request);
    }

    /** Describes a call that the service repeats. An expression may need the original request, which is gone. */
    SagaDefinition definitionOfRepeated(MethodInvocation invocation, String keyHash) {
        SagaDefinition definition = SagaDefinition.of(name, timeout).withIdempotencyKey(keyHash);
        try {
            return definition.withKey(key == null ? null : key.text(invocation));
        } catch (RuntimeException e) {
            return definition; // The business key is only a label.
        }
    }
}
