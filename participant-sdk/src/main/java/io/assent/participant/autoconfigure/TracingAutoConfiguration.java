package io.assent.participant.autoconfigure;

import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;

/** Enables observations of distributed transactions, but only if the application has a tracer. */
@AutoConfiguration
@ConditionalOnClass(Tracer.class)
@ConditionalOnSdkMode(SdkMode.ACTIVE)
public final class TracingAutoConfiguration {

    @Bean
    @SuppressWarnings("ReferenceEquality")
    Tracing assentTracing(ObjectProvider<Tracer> tracer, ObjectProvider<ObservationRegistry> observations) {
        // Treat Spring Boot's no-op tracer as absent. Otherwise every transaction would be timed although nothing is
        // traced.
        return tracer.getIfAvailable(() -> Tracer.NOOP) == Tracer.NOOP
                ? Tracing.OFF
                : observations.stream().findFirst().map(Tracing::new).orElse(Tracing.OFF);
    }
}
