package io.assent.participant.internal.advice;

import java.lang.reflect.Modifier;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.Advisor;
import org.springframework.aop.ClassFilter;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;

/** Applies advice to the beans of other libraries. */
public final class Advisors {

    private Advisors() {}

    /** Returns an advisor for the methods with these names. */
    public static Advisor of(ClassFilter beans, MethodInterceptor advice, String... methods) {
        NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(advice);
        advisor.setClassFilter(beans);
        advisor.setMappedNames(methods);
        return advisor;
    }

    /** Selects the implementations of the type that are not final. */
    public static ClassFilter extensible(Class<?> type) {
        return candidate -> type.isAssignableFrom(candidate) && !Modifier.isFinal(candidate.getModifiers());
    }
}
