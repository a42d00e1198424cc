package io.assent.participant.internal.advice;

import io.assent.participant.Branch;
import io.assent.participant.initiator.DistributedTransactional;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.Pointcut;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.ComposablePointcut;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;

/**
 * Finds the SDK's annotations on an application's beans. Advisors use the pointcuts to select methods, and their
 * interceptors then look up the annotation of an invoked method.
 */
public final class AnnotationPointcuts {

    /** Methods with {@code @DistributedTransactional}, on themselves or on their class. */
    public static final Pointcut DISTRIBUTED = onMethodOrClass(DistributedTransactional.class);

    /** Methods with {@code @Branch}, on themselves or on their class. */
    public static final Pointcut BRANCH = onMethodOrClass(Branch.class);

    private AnnotationPointcuts() {}

    private static Pointcut onMethodOrClass(Class<? extends Annotation> annotation) {
        Pointcut onClass = new AnnotationMatchingPointcut(annotation, /* checkInherited= */ true);
        return inClassesThatMention(annotation, new ComposablePointcut(onClass).union(onMethodOnly(annotation)));
    }

    private static Pointcut onMethodOnly(Class<? extends Annotation> annotation) {
        return new AnnotationMatchingPointcut(null, annotation, /* checkInherited= */ true);
    }

    /** Returns the methods that have or inherit the annotation. */
    public static Pointcut methodsWith(Class<? extends Annotation> annotation) {
        return inClassesThatMention(annotation, onMethodOnly(annotation));
    }

    /**
     * Restricts a pointcut to the classes that have the annotation somewhere. Each advisor would otherwise search every
     * method of every bean, which slows the application's startup.
     */
    private static Pointcut inClassesThatMention(Class<? extends Annotation> annotation, Pointcut methods) {
        return new ComposablePointcut(type -> mentions(type, annotation.getName()::equals), methods.getMethodMatcher());
    }

    /**
     * Returns whether the type, a supertype or one of their methods has a matching annotation or meta-annotation.
     *
     * @param annotation tests the qualified name of an annotation
     */
    public static boolean mentions(Class<?> type, Predicate<String> annotation) {
        return AnnotationNames.in(type).stream().anyMatch(annotation);
    }

    /**
     * Returns the annotation of the invoked method. It looks at the implementation first and then at the method as it
     * was called, because a Spring Data repository has the annotation only on its interface.
     */
    public static <A extends Annotation> Optional<A> onMethod(MethodInvocation invocation, Class<A> annotation) {
        Method method = invocation.getMethod();
        return first(
                annotation,
                Stream.of(AopUtils.getMostSpecificMethod(method, SpringTransactions.targetClass(invocation)), method));
    }

    /** Returns the annotation of the invoked method, or else that of its target's class or interfaces. */
    public static <A extends Annotation> A require(MethodInvocation invocation, Class<A> annotation) {
        Stream<Class<?>> types = Stream.concat(
                Stream.of(SpringTransactions.targetClass(invocation)),
                Stream.ofNullable(invocation.getThis()).map(Object::getClass));
        return onMethod(invocation, annotation)
                .or(() -> first(annotation, types))
                .orElseThrow(() -> new IllegalStateException(
                        "No @" + annotation.getSimpleName() + " on " + invocation.getMethod()));
    }

    private static <A extends Annotation> Optional<A> first(
            Class<A> annotation, Stream<? extends AnnotatedElement> elements) {
        return elements.flatMap(
                        element -> Stream.ofNullable(AnnotatedElementUtils.findMergedAnnotation(element, annotation)))
                .findFirst();
    }

    /** Returns whether {@code @DistributedTransactional} applies to the method. */
    public static boolean isDistributed(Method method, Class<?> type) {
        return DISTRIBUTED.getMethodMatcher().matches(method, type);
    }

    /**
     * Returns whether the method is {@link Async} and returns a future. Such a method does its work before it returns,
     * and the future only wraps the result.
     */
    public static boolean isAsyncWithFuture(Class<?> type, Method method) {
        return (method.getReturnType() == Future.class || method.getReturnType() == CompletableFuture.class)
                && first(Async.class, Stream.of(method, type)).isPresent();
    }

    /**
     * Returns whether a class proxy can advise the type. A final method would run on the proxy, whose fields are empty.
     */
    public static boolean canBeSubclassed(Class<?> type) {
        return !Modifier.isFinal(type.getModifiers())
                && Stream.of(type.getMethods())
                        .filter(method -> method.getDeclaringClass() != Object.class)
                        .mapToInt(Method::getModifiers)
                        .noneMatch(modifiers -> Modifier.isFinal(modifiers) && !Modifier.isStatic(modifiers));
    }
}
