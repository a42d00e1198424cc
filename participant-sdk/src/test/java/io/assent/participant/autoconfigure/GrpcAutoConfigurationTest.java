package io.assent.participant.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.argThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.verifyNoInteractions;

import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.grpc.client.GrpcChannelBuilderCustomizer;

/** Tests the parts of the gRPC support that need no server. The system tests run real calls. */
class GrpcAutoConfigurationTest {

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    InitiatorAutoConfiguration.class, SagaAutoConfiguration.class, GrpcAutoConfiguration.class));

    @SuppressWarnings({"UnusedMethod", "UnusedVariable"}) // Only the declarations matter.
    static class Rooms {
        @SagaStep("room")
        void book(String room, StreamObserver<String> response) {}

        @Compensate("room")
        void release(String room) {}
    }

    @Test
    void stepThatIsAGrpcMethodFailsTheStartup() {
        application
                .withPropertyValues("assent.coordinators=http://127.0.0.1:1")
                .withBean(Rooms.class)
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("is a step and a gRPC method"));
    }

    @SuppressWarnings({"UnusedMethod", "UnusedVariable"}) // Only the declarations matter.
    static class Trips {
        @Saga(idempotencyKey = "#p0")
        void book(String trip, StreamObserver<String> response) {}
    }

    static class Payments {
        @DistributedTransactional(idempotencyKey = "#p0")
        public void pay(String order, StreamObserver<String> response) {
            response.onCompleted();
        }
    }

    @Test
    void sagaWithAKeyThatIsAGrpcMethodFailsTheStartup() {
        application
                .withPropertyValues("assent.coordinators=http://127.0.0.1:1")
                .withBean(Trips.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("is on a gRPC method"));
    }

    @Test
    void transactionWithAKeyThatIsAGrpcMethodIsRejectedBeforeItRuns() {
        StreamObserver<String> response = mock();

        application
                .withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class))
                .withPropertyValues("assent.coordinators=http://127.0.0.1:1")
                .withBean(Payments.class)
                .run(context -> assertThatThrownBy(
                                () -> context.getBean(Payments.class).pay("17", response))
                        .hasStackTraceContaining("is on a gRPC method"));

        verifyNoInteractions(response);
    }

    @Test
    void inactiveSdkAddsNoInterceptor() {
        application.run(context -> assertThat(context)
                .doesNotHaveBean(ServerInterceptor.class)
                .doesNotHaveBean(GrpcChannelBuilderCustomizer.class));
    }

    @Test
    void disabledSdkRejectsOnlyACallInATransaction() {
        application.withPropertyValues("assent.enabled=false").run(context -> {
            ServerInterceptor interceptor = context.getBean(ServerInterceptor.class);
            ServerCall<String, String> call = mock();
            ServerCallHandler<String, String> handler = mock();
            Metadata headers = new Metadata();
            headers.put(Metadata.Key.of("assent-transaction", Metadata.ASCII_STRING_MARSHALLER), "0".repeat(40));

            interceptor.interceptCall(call, headers, handler);

            verify(call).close(argThat(status -> status.getDescription().contains("assent.enabled is false")), any());
            verifyNoInteractions(handler);

            interceptor.interceptCall(call, new Metadata(), handler);

            verify(handler).startCall(any(), any());
        });
    }
}
