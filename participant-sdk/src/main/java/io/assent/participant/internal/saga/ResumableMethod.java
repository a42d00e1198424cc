package io.assent.participant.internal.saga;

import io.assent.participant.internal.value.CallerContext;
import java.lang.reflect.Method;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.interceptor.AsyncExecutionInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;

/** A saga method with {@code autoResume}, which the service can call with stored arguments. */
record ResumableMethod(BeanMethod source, StepArguments arguments) {

    /**
     * Returns the method's arguments.
     *
     * @throws IllegalStateException if the text does not fit this release's parameters
     */
    @Nullable
    Object[] read(String stored) {
        @Nullable Object[] values = new @Nullable Object[arguments.values().size()];
        arguments.read(CallerContext.argumentOf(stored), values);
        return values;
    }

    /** Calls the method on this thread, through all of its advice except that of {@code @Async}. */
    @Nullable
    Object invoke(BeanFactory beans, @Nullable Object[] values) throws Throwable {
        Object bean = withoutAsync(beans.getBean(source.bean()));
        Method method = AopUtils.selectInvocableMethod(source.method(), bean.getClass());
        return AopUtils.invokeJoinpointUsingReflection(bean, method, values);
    }

    /** On the executor's thread, the call would lack its stored context and escape the limit on attempts that run at once. */
    private static Object withoutAsync(Object bean) {
        if (!(bean instanceof Advised proxy)
                || Stream.of(proxy.getAdvisors())
                        .noneMatch(each -> each.getAdvice() instanceof AsyncExecutionInterceptor)) {
            return bean;
        }
        ProxyFactory copy = new ProxyFactory();
        copy.setTargetSource(proxy.getTargetSource());
        copy.setInterfaces(proxy.getProxiedInterfaces());
        copy.setProxyTargetClass(proxy.isProxyTargetClass());
        copy.setExposeProxy(proxy.isExposeProxy());
        Stream.of(proxy.getAdvisors())
                .filter(each -> !(each.getAdvice() instanceof AsyncExecutionInterceptor))
                .forEach(copy::addAdvisor);
        return copy.getProxy(bean.getClass().getClassLoader());
    }
}
