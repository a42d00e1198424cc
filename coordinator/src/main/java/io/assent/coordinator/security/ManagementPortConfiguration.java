package io.assent.coordinator.security;

import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.web.server.ConditionalOnManagementPort;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementPortType;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.handler.MappedInterceptor;

/**
 * Applies the {@link AccessFilter}'s rules to Actuator's own port. The server of that port inherits no filters, but its
 * handler mappings do inherit interceptors.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnManagementPort(ManagementPortType.DIFFERENT)
class ManagementPortConfiguration {

    /** The filter is looked up late, because it depends on the handler mappings that detect this bean. */
    @Bean
    MappedInterceptor managementPortAccess(ObjectProvider<AccessFilter> filter) {
        return new MappedInterceptor(null, new Access(filter::getObject));
    }

    private record Access(Supplier<AccessFilter> filter) implements HandlerInterceptor {

        @Override
        public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
            return request.getDispatcherType() != DispatcherType.REQUEST
                    || Caller.isAttachedTo(request)
                    || filter.get().admit(request, response) != null;
        }
    }
}
