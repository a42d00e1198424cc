package io.assent.participant.internal.advice;

import io.assent.participant.Branch;
import io.assent.participant.initiator.DistributedTransactional;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.Pointcut;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.ComposablePointcut;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** The methods to which the SDK's annotations apply. */
public final class AnnotationPointcuts {

    /** Methods with {@code @DistributedTransactional}, on themselves or on their class. */
    public static final Pointcut DISTRIBUTED = of(DistributedTransactional.class);

    /** Methods with {@code @Branch}, on themselves or on their class. */
    public static final Pointcut BRANCH = of(Branch.class);

    private AnnotationPointcuts() {}

    private static Pointcut of(Class<? extends Annotation> annotation) {
        return new ComposablePointcut(new AnnotationMatchingPointcut(annotation, true))
                .union(new AnnotationMatchingPointcut(null, annotation, true));
    }

    /** Returns the annotation of the invoked method, which a Spring Data repository has only on its interface. */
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
}
