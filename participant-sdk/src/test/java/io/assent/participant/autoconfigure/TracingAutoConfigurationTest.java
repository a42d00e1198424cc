package io.assent.participant.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import org.junit.jupiter.api.Test;
import org.mockito.Mockito;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Tests that the SDK traces only if there is a tracer. Actuator's observation registry alone is not enough. */
@SystemTest
class TracingAutoConfigurationTest {

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(InitiatorAutoConfiguration.class, TracingAutoConfiguration.class))
            .withPropertyValues("assent.coordinators=http://127.0.0.1:1")
            .withBean(ObservationRegistry.class, ObservationRegistry::create);

    @Test
    void tracingIsDisabledWithoutATracer() {
        application.run(
                context -> assertThat(context.getBean(Tracing.class).isOn()).isFalse());
        application
                .withBean(Tracer.class, () -> Tracer.NOOP)
                .run(context ->
                        assertThat(context.getBean(Tracing.class).isOn()).isFalse());
        application
                .withClassLoader(new FilteredClassLoader(Tracer.class))
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(Tracing.class));
    }

    @Test
    void tracingIsEnabledWithATracerBean() {
        application
                .withBean(Tracer.class, () -> Mockito.mock(Tracer.class))
                .run(context ->
                        assertThat(context.getBean(Tracing.class).isOn()).isTrue());
    }
}
