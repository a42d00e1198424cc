package io.assent.participant.autoconfigure;

import io.assent.participant.internal.propagation.Propagator;
import io.assent.participant.internal.propagation.grpc.GrpcClientSupport;
import io.assent.participant.internal.propagation.grpc.ServerPropagation;
import io.assent.participant.internal.saga.SagaHeaderOwnership;
import io.assent.participant.internal.transaction.TransactionReceiver;
import io.assent.participant.internal.xa.engine.ParticipantEngine;
import io.grpc.BindableService;
import io.grpc.ManagedChannelBuilder;
import io.grpc.ServerInterceptor;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.grpc.client.GrpcChannelBuilderCustomizer;
import org.springframework.grpc.server.GlobalServerInterceptor;
import org.springframework.util.function.SingletonSupplier;

/**
 * Carries transactions and sagas through the channels and the server of Spring gRPC.
 *
 * <p>This runs after the observation of gRPC servers, whose interceptor has the same order as the SDK's outer one, and
 * must see the status that is really sent.
 */
@AutoConfiguration(
        afterName = "org.springframework.boot.grpc.server.autoconfigure.GrpcServerObservationAutoConfiguration")
@ConditionalOnClass(name = {"io.grpc.Channel", "org.springframework.grpc.client.GrpcChannelFactory"})
public final class GrpcAutoConfiguration {

    /** Just outside Spring gRPC's exception handlers. */
    private static final int RESPONSES_ORDER = 0;

    /** Inside Spring Security, and outside the application's interceptors that have no order. */
    private static final int HANDLERS_ORDER = 100;

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnSdkMode(SdkMode.ACTIVE)
    static final class Clients {

        @Bean
        GrpcClientSupport assentGrpcClientSupport(Propagator propagator) {
            return new GrpcClientSupport(propagator);
        }

        /** Runs last, because the interceptor that is added last is the outermost. */
        @Bean
        @Order(Ordered.LOWEST_PRECEDENCE)
        <T extends ManagedChannelBuilder<T>> GrpcChannelBuilderCustomizer<T> assentGrpcChannels(
                GrpcClientSupport support, Environment environment) {
            return (name, builder) -> {
                String target = environment.getProperty(
                        "spring.grpc.client.channel." + name + ".target", environment.resolvePlaceholders(name));
                support.addTo(builder, target);
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnSdkMode(SdkMode.ACTIVE)
    static final class Servers {

        private static final String COROUTINE_SERVICE = "io.grpc.kotlin.AbstractCoroutineServerImpl";

        @Bean
        ServerPropagation assentGrpcServerPropagation(
                TransactionReceiver transactions,
                SagaHeaderOwnership sagas,
                ObjectProvider<BindableService> services,
                ListableBeanFactory beans) {
            Supplier<Set<String>> coroutines = SingletonSupplier.of(() -> services.stream()
                    .filter(Servers::runsCoroutines)
                    .map(service -> service.bindService().getServiceDescriptor().getName())
                    .collect(Collectors.toSet()));
            return new ServerPropagation(
                    transactions, sagas, name -> coroutines.get().contains(name), runsInServlet(beans));
        }

        private static boolean runsInServlet(ListableBeanFactory beans) {
            return beans.containsBean("grpcServletRegistration");
        }

        private static boolean runsCoroutines(BindableService service) {
            return Stream.<Class<?>>iterate(service.getClass(), Objects::nonNull, Class::getSuperclass)
                    .anyMatch(type -> type.getName().equals(COROUTINE_SERVICE));
        }

        @Bean
        @GlobalServerInterceptor
        @Order(RESPONSES_ORDER)
        ServerInterceptor assentGrpcResponses(ServerPropagation propagation) {
            return propagation.responses();
        }

        @Bean
        @GlobalServerInterceptor
        @Order(HANDLERS_ORDER)
        ServerInterceptor assentGrpcHandlers(ServerPropagation propagation) {
            return propagation.handlers();
        }

        @Bean
        GrpcServerListener assentGrpcServerListener(
                ObjectProvider<ParticipantEngine> engines, ListableBeanFactory beans) {
            return new GrpcServerListener(engines, runsInServlet(beans));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnSdkMode(SdkMode.DISABLED)
    static final class Disabled {

        @Bean
        @GlobalServerInterceptor
        @Order(HANDLERS_ORDER)
        ServerInterceptor assentGrpcHandlers() {
            return ServerPropagation.disabled();
        }
    }
}
