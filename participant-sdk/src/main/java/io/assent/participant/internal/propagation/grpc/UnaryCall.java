package io.assent.participant.internal.propagation.grpc;

import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.GrpcCallOptions;
import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallResult;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.propagation.OutgoingCall;
import io.assent.participant.internal.propagation.OutgoingCall.ErrorHandling;
import io.assent.participant.internal.propagation.OutgoingCall.ResponseHandling;
import io.assent.participant.internal.propagation.ReceivedProblem;
import io.assent.participant.internal.state.CarriedTransaction;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.api.Headers;
import io.assent.protocol.wire.HeaderValues;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A unary call in a transaction or saga. It keeps the request, so that its rules can have it sent again. It also keeps
 * the response until the rules have seen the trailers, so that the application never acts on work that is not counted.
 *
 * <p>The application calls the methods in order, but can cancel the call while a response is arriving.
 */
final class UnaryCall<Q, R> extends ClientCall<Q, R> {

    private static final String CALLBACK = "the callback of a gRPC call";

    private final MethodDescriptor<Q, R> method;
    private final CallOptions options;
    private final Function<URI, Channel> channels;
    private final Function<CallHeaders, OutgoingCall> starter;
    private final ScheduledExecutorService timer;
    private final ApplicationMetadata applicationMetadata = new ApplicationMetadata();
    private final Context context = Context.current();
    private final @Nullable CarriedTransaction transaction = CarriedTransaction.capture(CALLBACK);
    private final @Nullable SagaContext saga = SagaContext.current();

    /** Whether the listener has been told, or is being told, that the call has ended. */
    private final AtomicBoolean closed = new AtomicBoolean();

    private Listener<R> listener = new Listener<>() {};
    private Metadata metadata = new Metadata();
    private @Nullable Q message;
    private volatile @Nullable OutgoingCall rules;
    private volatile @Nullable ClientCall<Q, R> current;

    /** Whether the listener has received the end, so that a cancellation no longer hides the result. */
    private volatile boolean delivered;

    private volatile @Nullable Status cancellation;

    /**
     * Creates the call on the application's thread.
     *
     * @param channels returns the channel for an attempt's URI
     */
    UnaryCall(
            MethodDescriptor<Q, R> method,
            CallOptions options,
            Function<URI, Channel> channels,
            Function<CallHeaders, OutgoingCall> starter,
            ScheduledExecutorService timer) {
        this.method = method;
        this.options =
                options.withOption(ClientPropagation.PROPAGATED, true).withStreamTracerFactory(applicationMetadata);
        this.channels = channels;
        this.starter = starter;
        this.timer = timer;
    }

    @Override
    public void start(Listener<R> responseListener, Metadata headers) {
        listener = responseListener;
        metadata = headers;
    }

    @Override
    public void request(int messages) {
        // The only message is delivered with the end of the call.
    }

    @Override
    public void sendMessage(Q request) {
        message = request;
    }

    @Override
    public void halfClose() {
        OutgoingCall started = starter.apply(new MetadataHeaders(metadata));
        rules = started;
        try {
            send(started);
        } catch (RuntimeException e) {
            started.close();
            throw e;
        }
    }

    private void send(OutgoingCall call) {
        Q request = Objects.requireNonNull(message, "A unary call has no request");
        Channel channel = channels.apply(call.uri());
        MetadataHeaders headers = headersFor(call, request);
        Context.CancellableContext limited = withDeadline(call.timeLeft());
        Attempt<R> attempt = new Attempt<>((ended, status, trailers) -> {
            limited.close();
            context.run(() -> onEnd(call, ended, status, trailers, headers));
        });
        try {
            limited.run(() -> {
                ClientCall<Q, R> stream = channel.newCall(method, attempt.observing(options));
                stream.start(attempt, MetadataHeaders.copyOf(headers.metadata()).metadata());
                stream.request(2); // A second message lets the stub report a service that breaks the contract.
                stream.sendMessage(request);
                stream.halfClose();
                current = stream;
            });
        } catch (RuntimeException e) {
            limited.close();
            throw e;
        }
        Status cancelled = cancellation;
        if (cancelled != null) {
            cancel(cancelled.getDescription(), cancelled.getCause());
        }
    }

    private MetadataHeaders headersFor(OutgoingCall call, Q request) {
        MetadataHeaders headers = MetadataHeaders.copyOf(metadata);
        if (options.getOption(GrpcCallOptions.OPTIONAL_CALL)) {
            headers.set(Headers.OPTIONAL, HeaderValues.TRUE);
            headers.set(Headers.UNDO, HeaderValues.TRUE);
        }
        if (options.getOption(GrpcCallOptions.LAST_CALL)) {
            headers.set(Headers.PREPARE, HeaderValues.PREPARE_NOW);
        }
        call.beforeSend(headers);
        call.beforeWrite(headers, () -> encode(request));
        return headers;
    }

    private byte[] encode(Q request) {
        try (InputStream encoded = method.streamRequest(request)) {
            return encoded.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The deadline belongs to the context, because one in the options would replace the channel's default. */
    private Context.CancellableContext withDeadline(@Nullable Duration left) {
        return left == null
                ? context.withCancellation()
                : context.withDeadlineAfter(left.toNanos(), TimeUnit.NANOSECONDS, timer);
    }

    private void onEnd(
            OutgoingCall call, Attempt<R> attempt, Status status, MetadataHeaders trailers, CallHeaders sent) {
        ErrorHandling handling = switch (attempt.resultOf(status, trailers)) {
            case CallResult.Failure failure -> call.onFailure(failure);
            case CallResult.Response response ->
                call.onResponse(response) == ResponseHandling.READ_PROBLEM
                        ? call.onProblem(problemOf(trailers), sent)
                        : ErrorHandling.PASS_ON;
        };
        if (handling == ErrorHandling.RESEND) {
            resendAfterPause(call);
            return;
        }
        if (status.isOk() && !attempt.hasOneMessage()) {
            reportUnseenResult(call);
        }
        trailers.removeReports();
        call.close();
        close(attempt::replayTo, status, trailers.metadata());
    }

    private ReceivedProblem problemOf(MetadataHeaders trailers) {
        String instance = trailers.first(MetadataHeaders.INSTANCE);
        URI target = instance == null ? null : InstanceChannels.parse(instance + "/" + method.getFullMethodName());
        return new ReceivedProblem(trailers.problemType(), target, "");
    }

    private void resendAfterPause(OutgoingCall call) {
        Duration pause = call.pause();
        if (pause.isZero() || timer.isShutdown()) {
            resend(call);
        } else {
            Future<?> _ = timer.schedule(() -> handOver(() -> resend(call)), pause.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    /** Keeps the application's code off the timer's thread, on which all other calls depend. */
    private void handOver(Runnable task) {
        BackgroundThreads.start("assent-grpc-resend", () -> {
            try {
                runOnExecutor(task);
            } catch (RejectedExecutionException e) {
                Objects.requireNonNull(rules).close();
                close(_ -> {}, Status.CANCELLED.withCause(e), new Metadata());
            }
        });
    }

    private void resend(OutgoingCall call) {
        applicationMetadata.beginResend();
        try {
            if (cancellation == null) {
                send(call);
            }
        } catch (RuntimeException e) {
            closeOnExecutor(Status.fromThrowable(e));
        }
    }

    /** The rules learn of the cancellation at once, because the application may go on to commit. */
    @Override
    public void cancel(@Nullable String description, @Nullable Throwable cause) {
        Status status = Status.CANCELLED.withDescription(description).withCause(cause);
        cancellation = status;
        OutgoingCall call = rules;
        if (call != null && !delivered) {
            call.onFailure(new CallResult.Lost(status.asException()));
            reportUnseenResult(call);
        }
        ClientCall<Q, R> stream = current;
        if (stream != null) {
            stream.cancel(description, cause);
        }
        closeOnExecutor(status);
    }

    private static void reportUnseenResult(OutgoingCall call) {
        Optional.ofNullable(call.bodyFailureHandler()).ifPresent(Runnable::run);
    }

    private void closeOnExecutor(Status status) {
        OutgoingCall call = rules;
        if (call != null) {
            call.close();
        }
        if (!closed.get()) {
            runOnExecutor(() -> close(_ -> {}, status, new Metadata()));
        }
    }

    /** The executor of a blocking stub is the thread that waits for the call. */
    private void runOnExecutor(Runnable task) {
        Objects.<Executor>requireNonNullElse(options.getExecutor(), Runnable::run)
                .execute(context.wrap(task));
    }

    /** Ends the call. The calls that the listener makes belong to the same transaction and saga. */
    private void close(Consumer<Listener<R>> response, Status status, Metadata trailers) {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        TransactionContext.Scope inTransaction = transaction == null ? () -> {} : CarriedTransaction.bind(transaction);
        SagaContext.Scope inSaga = saga == null ? () -> {} : saga.bind();
        try (inTransaction;
                inSaga) {
            listener.onClose(deliver(response, status), trailers);
        } finally {
            delivered = true;
        }
    }

    /** As in gRPC itself, an exception of the listener cancels the call. */
    private Status deliver(Consumer<Listener<R>> response, Status status) {
        try {
            response.accept(listener);
            return status;
        } catch (RuntimeException e) {
            cancel("The listener has failed", e);
            return Status.CANCELLED.withDescription("Failed to read message.").withCause(e);
        }
    }

    @Override
    public Attributes getAttributes() {
        ClientCall<Q, R> stream = current;
        return stream == null ? Attributes.EMPTY : stream.getAttributes();
    }
}
