package io.assent.participant.autoconfigure;

import io.assent.participant.internal.propagation.http.StreamingHttpServices;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;

/** Adapts the clients of {@code @ImportHttpServices}, whose builders are not beans. */
@AutoConfiguration
@ConditionalOnClass(name = "org.springframework.boot.restclient.RestClientCustomizer")
@ConditionalOnSdkMode(SdkMode.ACTIVE)
public final class HttpServiceAutoConfiguration {

    @Bean
    StreamingHttpServices assentStreamingHttpServices() {
        return new StreamingHttpServices();
    }
}
