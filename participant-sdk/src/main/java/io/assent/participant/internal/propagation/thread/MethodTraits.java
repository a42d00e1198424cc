package io.assent.participant.internal.propagation.thread;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Async;

/** Classifies the methods that {@link ResilientMethods} advises. An annotation counts on the method or on its class. */
final class MethodTraits {

    /** The prefix of Resilience4j's class names. It is spelled out, because the library is optional. */
    static final String RESILIENCE4J = "io.github.resilience4j.";

    private MethodTraits() {}

    /** Returns whether the method's return type is {@code CompletableFuture} or one of its interfaces. */
    static boolean returnsFuture(Method method) {
        return method.getReturnType() != Object.class
                && method.getReturnType().isAssignableFrom(CompletableFuture.class);
    }

    static boolean usesResilience4j(Method method, Class<?> type) {
        return hasAnnotation(method, type, RESILIENCE4J);
    }

    static boolean isAsync(Method method, Class<?> type) {
        return hasAnnotation(method, type, Async.class.getName());
    }

    private static boolean hasAnnotation(Method method, Class<?> type, String namePrefix) {
        return Stream.<AnnotatedElement>of(AopUtils.getMostSpecificMethod(method, type), type)
                .flatMap(element ->
                        MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY).stream())
                .anyMatch(annotation -> annotation.getType().getName().startsWith(namePrefix));
    }
}
