package io.assent.participant.internal.advice;

import io.assent.participant.Branch;
import io.assent.participant.initiator.DistributedTransactional;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import org.springframework.aop.Pointcut;
import org.springframework.aop.support.ComposablePointcut;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;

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

    /** Returns whether {@code @DistributedTransactional} applies to the method. */
    public static boolean isDistributed(Method method, Class<?> type) {
        return DISTRIBUTED.getMethodMatcher().matches(method, type);
    }
}
