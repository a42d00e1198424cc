package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Pointcut;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Recognizes the methods with a saga annotation, and the asynchronous results with which such a method would return
 * before its work is done. The auto-configuration builds its advisors from these pointcuts.
 */
public final class SagaMethods {

    /** Methods with {@link Saga}. */
    public static final Pointcut SAGAS = AnnotationPointcuts.methodsWith(Saga.class);

    /** Methods with {@link SagaStep}. */
    public static final Pointcut STEPS = AnnotationPointcuts.methodsWith(SagaStep.class);

    /** Methods with {@link Compensate}. */
    public static final Pointcut COMPENSATIONS = AnnotationPointcuts.methodsWith(Compensate.class);

    private static final List<Class<? extends Annotation>> ANNOTATIONS =
            List.of(Saga.class, SagaStep.class, Compensate.class);

    private SagaMethods() {}

    /** Returns the methods of a class that have one of the three annotations. */
    static Set<Method> annotatedMethods(Class<?> type) {
        if (!AnnotationUtils.isCandidateClass(type, ANNOTATIONS)
                || type.getName().startsWith("org.springframework.")) {
            return Set.of();
        }
        try {
            return MethodIntrospector.selectMethods(type, (ReflectionUtils.MethodFilter) method -> ANNOTATIONS.stream()
                    .anyMatch(annotation -> AnnotatedElementUtils.hasAnnotation(method, annotation)));
        } catch (IllegalStateException | NoClassDefFoundError e) {
            return Set.of(); // The class belongs to a library with optional dependencies.
        }
    }

    /**
     * Returns whether the application needs its database only for sagas: a bean declares a step or a saga's idempotency
     * key, and no bean declares a branch or a distributed transaction. This method instantiates no bean.
     */
    public static boolean areOnlyStepsDeclared(ListableBeanFactory beans) {
        List<Class<?>> types = Stream.of(beans.getBeanNamesForType(Object.class, true, false))
                .<Class<?>>flatMap(bean -> Stream.ofNullable(beans.getType(bean, false)))
                .toList();
        return (isDeclared(STEPS, types) || types.stream().anyMatch(SagaMethods::declaresIdempotencyKey))
                && !isDeclared(AnnotationPointcuts.BRANCH, types)
                && !isDeclared(AnnotationPointcuts.DISTRIBUTED, types);
    }

    private static boolean declaresIdempotencyKey(Class<?> type) {
        return isDeclared(SAGAS, List.of(type))
                && annotatedMethods(ClassUtils.getUserClass(type)).stream()
                        .map(method -> AnnotatedElementUtils.findMergedAnnotation(method, Saga.class))
                        .anyMatch(saga -> saga != null && !saga.idempotencyKey().isEmpty());
    }

    private static boolean isDeclared(Pointcut annotated, List<Class<?>> types) {
        return types.stream().anyMatch(type -> {
            try {
                return annotated.getClassFilter().matches(type);
            } catch (IllegalStateException | NoClassDefFoundError e) {
                return false; // The class belongs to a library with optional dependencies.
            }
        });
    }

    /** Returns whether a value of this type stands for work that may be unfinished. */
    public static boolean isAsynchronous(Class<?> type) {
        return Future.class.isAssignableFrom(type)
                || CompletionStage.class.isAssignableFrom(type)
                || Callable.class.isAssignableFrom(type)
                || Flow.Publisher.class.isAssignableFrom(type)
                || type.getName().startsWith("org.springframework.web.context.request.async.")
                || ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null;
    }

    /**
     * Rejects an asynchronous result, such as a future. The check of a method's return type misses one that is declared
     * as {@code Object}, for example.
     *
     * @param subject what has returned the result, as the start of the exception's message
     */
    static void requireFinished(@Nullable Object result, String subject) {
        if (result != null && isAsynchronous(result.getClass())) {
            throw new IllegalStateException(subject + " returned a " + ClassUtils.getShortName(result.getClass())
                    + " before its work was done. Wait for the result, and return the value.");
        }
    }
}
