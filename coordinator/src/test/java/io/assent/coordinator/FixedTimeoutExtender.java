package io.assent.coordinator;

import io.assent.coordinator.history.History;
import io.assent.coordinator.routing.NodeClient;
import java.time.Duration;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.test.util.ReflectionTestUtils;

/** Extends the timeouts of one to three seconds that no property sets: for calls to other nodes and for the history. */
final class FixedTimeoutExtender implements BeanPostProcessor {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof NodeClient) {
            ReflectionTestUtils.setField(bean, "timeout", TIMEOUT);
        } else if (bean instanceof History) {
            Class<?> timeouts = ReflectionTestUtils.getField(bean, "timeouts").getClass();
            ReflectionTestUtils.setField(
                    bean,
                    "timeouts",
                    BeanUtils.instantiateClass(timeouts.getDeclaredConstructors()[0], TIMEOUT, TIMEOUT));
        }
        return bean;
    }
}
