package io.assent.coordinator;

import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.spy;

import io.assent.coordinator.routing.Forwarder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import org.mockito.stubbing.Answer;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Adds 30 seconds to the timeout of every forwarded request. Several controllers give another node only one or two
 * seconds, which a healthy node can miss on a busy machine.
 */
final class ForwardingTimeoutExtender implements BeanPostProcessor {

    private volatile boolean enabled = true;

    void setEnabled(boolean enabled) {
        this.enabled = enabled;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof Forwarder forwarder ? extend(forwarder) : bean;
    }

    private Forwarder extend(Forwarder real) {
        Answer<Object> withLongerTimeout = call -> {
            Duration timeout = call.getArgument(2);
            return real.forward(
                    call.getArgument(0),
                    call.getArgument(1),
                    enabled ? timeout.plusSeconds(30) : timeout,
                    call.getArgument(3));
        };
        Forwarder extended = spy(real);
        try {
            doAnswer(withLongerTimeout).when(extended).forward(any(), any(), any(), any());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return extended;
    }
}
