package io.assent.system.transport;

import static io.assent.system.transport.Order.Operation.DEBIT;
import static io.assent.system.transport.Order.Operation.DEBIT_IN_ANY_CASE;
import static io.assent.system.transport.Order.Operation.DECLINE;
import static io.assent.system.transport.Order.Operation.RESERVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.assent.participant.TransactionAbortedException;
import io.assent.participant.saga.SagaCancelledException;
import io.assent.protocol.SystemTest;
import io.assent.system.Timeouts;
import io.assent.system.transport.Wallets.Instance;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.grpc.client.ChannelBuilderOptions;
import org.springframework.grpc.client.GrpcChannelFactory;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.web.client.RestClient;

/** Runs the {@link CallContract} over HTTP and gRPC, between processes, and tests what only gRPC has. */
@SystemTest
class TransportsIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    private static Wallets running;

    @BeforeAll
    static void start() throws IOException {
        running = new Wallets(directory);
    }

    @AfterAll
    static void stop() {
        running.close();
    }

    @Nested
    class OverHttp extends CallContract {

        OverHttp() {
            super(running);
        }

        @Override
        WalletClient clientOf(Instance instance, String host) {
            return WalletClient.overHttp(
                    wallets.bean(RestClient.Builder.class),
                    "http://" + host + ":" + instance.server().url().getPort());
        }
    }

    @Nested
    class OverGrpc extends CallContract {

        OverGrpc() {
            super(running);
        }

        @Override
        WalletClient clientOf(Instance instance, String host) {
            return new WalletClient.OverGrpc(wallets.channel("dns:///" + host + ":" + instance.grpcPort()));
        }

        private Channel channel() {
            return ((WalletClient.OverGrpc) wallet).channel();
        }

        private String call(MethodDescriptor<String, String> method) {
            return ClientCalls.blockingUnaryCall(channel(), method, CallOptions.DEFAULT, String.valueOf(account));
        }

        private String stream(Channel channel, Order.Operation operation) {
            return ClientCalls.blockingServerStreamingCall(
                            channel, WalletMethods.STREAM, CallOptions.DEFAULT, order(operation))
                    .next();
        }

        @Test
        void streamingCallFailsItsTransactionAndWorksOutside() {
            assertThatThrownBy(() -> transactions.executeWithoutResult(_ -> {
                        wallet.execute(order(DEBIT));
                        assertThatThrownBy(() -> stream(channel(), DEBIT_IN_ANY_CASE))
                                .isInstanceOf(IllegalTransactionStateException.class);
                    }))
                    .isInstanceOf(TransactionAbortedException.class)
                    .hasMessageContaining("Use a unary method");
            assertBalance(OPENING);

            assertThat(stream(channel(), DEBIT_IN_ANY_CASE)).isEqualTo("90");
        }

        @Test
        void streamingCallFailsItsSaga() {
            assertThatThrownBy(() -> sagas.execute(TRIP, () -> catchThrowable(() -> stream(channel(), RESERVE))))
                    .isInstanceOf(SagaCancelledException.class)
                    .hasMessageContaining("Use a unary method");

            assertBalance(OPENING);
        }

        @Test
        void serverRejectsAStreamingCallThatNamesATransaction() {
            Metadata headers = new Metadata();
            headers.put(Metadata.Key.of("assent-transaction", Metadata.ASCII_STRING_MARSHALLER), "0".repeat(40));
            Channel naming =
                    ClientInterceptors.intercept(channel(), MetadataUtils.newAttachHeadersInterceptor(headers));

            assertThatThrownBy(() -> stream(naming, DEBIT_IN_ANY_CASE))
                    .hasMessageStartingWith("UNIMPLEMENTED")
                    .hasMessageContaining("Use a unary method");

            assertBalance(OPENING);
        }

        @Test
        void exceptionOfACallHasNoTrailersOfTheSdk() {
            abortAfter(() -> {
                Throwable declined = catchThrowable(() -> wallet.execute(order(DECLINE)));

                assertThat(Status.fromThrowable(declined).getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
                assertThat(Status.trailersFromThrowable(declined).keys()).noneMatch(name -> name.startsWith("assent-"));
            });
        }

        @Test
        void callHasTheEarlierOfItsOwnDeadlineAndThatOfTheTransaction() {
            Channel hurried = wallets.channel("hurried");

            transactions.executeWithoutResult(_ -> {
                assertThat(Long.parseLong(call(WalletMethods.DEADLINE))).isLessThanOrEqualTo(90);
                assertThat(Long.parseLong(ClientCalls.blockingUnaryCall(
                                hurried, WalletMethods.DEADLINE, CallOptions.DEFAULT, "0")))
                        .isLessThanOrEqualTo(40);
            });
        }

        @Test
        void callFromTheCallbackOfAnotherTakesPart() {
            abortAfter(() -> {
                CompletableFuture<String> second = new CompletableFuture<>();
                ClientCalls.asyncUnaryCall(
                        channel().newCall(WalletMethods.EXECUTE, CallOptions.DEFAULT),
                        order(DEBIT),
                        new StreamObserver<>() {
                            @Override
                            public void onNext(String balance) {
                                second.complete(wallet.execute(order(DEBIT_IN_ANY_CASE)));
                            }

                            @Override
                            public void onError(Throwable failure) {
                                second.completeExceptionally(failure);
                            }

                            @Override
                            public void onCompleted() {}
                        });
                assertThat(second).succeedsWithin(Timeouts.CONDITION).isEqualTo("80");
            });

            assertBalance(OPENING);
        }

        @Test
        void resentCallKeepsTheMetadataThatAnInterceptorHasTakenFromTheCallingThread() {
            Thread caller = Thread.currentThread();
            ClientInterceptor user = new ClientInterceptor() {
                @Override
                public <Q, R> ClientCall<Q, R> interceptCall(
                        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                    Metadata headers = new Metadata();
                    headers.put(WalletMethods.USER, Thread.currentThread().equals(caller) ? "alice" : "nobody");
                    return MetadataUtils.newAttachHeadersInterceptor(headers).interceptCall(method, options, next);
                }
            };
            Channel other = wallets.bean(GrpcChannelFactory.class)
                    .createChannel(
                            "127.0.0.1:" + wallets.second.grpcPort(),
                            ChannelBuilderOptions.defaults().withInterceptors(List.of(user)));

            transactions.executeWithoutResult(_ -> {
                wallet.execute(order(DEBIT));

                assertThat(ClientCalls.futureUnaryCall(other.newCall(WalletMethods.WHO_AM_I, CallOptions.DEFAULT), "0"))
                        .succeedsWithin(Timeouts.CONDITION)
                        .isEqualTo("alice");
            });
        }

        @Test
        void failureOfABranchMethodReplacesTheResponseThatItHasCompleted() {
            assertThatThrownBy(() -> transactions.execute(_ -> call(WalletMethods.RESPOND_IN_BRANCH)))
                    .isInstanceOf(StatusRuntimeException.class);

            assertBalance(OPENING);
        }

        @Test
        void abortOfAnInitiatingHandlerReplacesTheResponseThatItHasCompleted() {
            assertThatThrownBy(() -> call(WalletMethods.RESPOND_IN_TRANSACTION))
                    .isInstanceOf(StatusRuntimeException.class);

            assertBalance(OPENING);
        }

        @Test
        void sagaIsCancelledIfItsHandlerRespondsWithAnError() {
            assertThatThrownBy(() -> call(WalletMethods.DECLINE_IN_SAGA)).hasMessage("FAILED_PRECONDITION");

            awaitBalance(OPENING);
        }
    }
}
