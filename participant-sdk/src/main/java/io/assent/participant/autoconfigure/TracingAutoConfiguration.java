package io.assent.participant.autoconfigure;

import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;

/** Has distributed transactions observed in an application that has a tracer, and in no other. */
@AutoConfiguration
@ConditionalOnClass(Tracer.class)
@ConditionalOnSdkMode(SdkMode.ACTIVE)
public final class TracingAutoConfiguration {

    @Bean
    Tracing assentTracing(ObjectProvider<Tracer> tracer, ObjectProvider<ObservationRegistry> observations) {
        // Boot's own stands for none: without this every transaction would be timed although nobody traces.
        return tracer.getIfAvailable(() -> Tracer.NOOP) == Tracer.NOOP
                ? Tracing.OFF
                : observations.stream().findFirst().map(Tracing::new).orElse(Tracing.OFF);
    }
}
