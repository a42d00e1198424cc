package io.assent.participant.autoconfigure;

import io.assent.participant.internal.http.HandlerFailureObserver;
import io.assent.participant.internal.http.MistakenDisconnectResolver;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.web.servlet.HandlerExceptionResolver;

/** Keeps Spring MVC from hiding a failure, by mistaking it for a disconnected client or through an exception handler. */
@AutoConfiguration
@ConditionalOnSdkMode(SdkMode.ACTIVE)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnClass(HandlerExceptionResolver.class)
public final class MistakenDisconnectAutoConfiguration {

    /** Not injectable, because applications inject Spring MVC's own resolver by its type. */
    @Bean(autowireCandidate = false)
    MistakenDisconnectResolver assentMistakenDisconnectResolver(ListableBeanFactory beans) {
        return new MistakenDisconnectResolver(beans);
    }

    @Bean(autowireCandidate = false)
    HandlerFailureObserver assentRejectedWorkObserver() {
        return new HandlerFailureObserver();
    }
}
