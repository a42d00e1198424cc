package io.assent.bank.account;

import io.assent.participant.internal.state.LocalBranches;
import io.assent.participant.internal.xa.spring.OwnBranches;
import org.springframework.aop.TargetSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.stereotype.Component;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/**
 * Applies {@code assent.initiator.parallel-prepare} to one route. The property covers a whole service, and a second pair
 * of banks would need minutes of warm-up of its own.
 */
@Component
@ConditionalOnBooleanProperty("bank.parallel-prepare-route")
class ParallelPrepareRoute implements BeanPostProcessor {

    static final String PATH = "/joint/parallel-prepare/transfers";

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!(bean instanceof OwnBranches usual)) {
            return bean;
        }
        OwnBranches parallel =
                new OwnBranches(usual.units(), usual.manager(), usual.orm(), usual.admission(), true, usual.keys());
        return ProxyFactory.getProxy(LocalBranches.class, new ByRoute(usual, parallel));
    }

    private record ByRoute(LocalBranches usual, LocalBranches parallel) implements TargetSource {

        @Override
        public Class<?> getTargetClass() {
            return LocalBranches.class;
        }

        @Override
        public Object getTarget() {
            return RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current
                            && PATH.equals(current.getRequest().getRequestURI())
                    ? parallel
                    : usual;
        }
    }
}
