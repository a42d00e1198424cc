package io.assent.participant.internal.propagation.grpc;

import io.assent.participant.internal.call.CallResult;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One attempt to send a {@link UnaryCall}. It collects the response, and classifies its end. */
final class Attempt<R> extends ClientCall.Listener<R> {

    /** Receives the end of an attempt. */
    @FunctionalInterface
    interface End<R> {
        void accept(Attempt<R> attempt, Status status, MetadataHeaders trailers);
    }

    private final End<R> onEnd;
    private final List<R> messages = new ArrayList<>(1);
    private @Nullable Metadata headers;

    /** Whether any stream has reached a connection. The channel's retry policy can create several. */
    private volatile boolean sent;

    /** Whether the last stream has received trailers, but no message that could have failed in this client. */
    private volatile boolean rejectedByPeer;

    Attempt(End<R> onEnd) {
        this.onEnd = onEnd;
    }

    /** Returns the options with which this attempt observes its streams. */
    CallOptions observing(CallOptions options) {
        return options.withStreamTracerFactory(new ClientStreamTracer.Factory() {
            @Override
            public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata metadata) {
                rejectedByPeer = false;
                return new Tracer();
            }
        });
    }

    @Override
    public void onHeaders(Metadata received) {
        headers = received;
    }

    @Override
    public void onMessage(R message) {
        messages.add(message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        onEnd.accept(this, status, new MetadataHeaders(trailers));
    }

    /** A status alone does not tell who has produced it: the called service, a gateway, or this client. */
    CallResult resultOf(Status status, MetadataHeaders trailers) {
        boolean gaveUp = status.getCode() == Status.Code.CANCELLED || status.getCode() == Status.Code.DEADLINE_EXCEEDED;
        if (status.isOk() || trailers.hasReport() || (rejectedByPeer && !gaveUp)) {
            return new CallResult.Response(GrpcStatuses.of(status), trailers, type -> type == trailers.problemType());
        }
        return sent ? new CallResult.Lost(status.asException()) : new CallResult.NeverSent(status.asException());
    }

    boolean hasOneMessage() {
        return messages.size() == 1;
    }

    /** Passes on everything but the end. */
    void replayTo(ClientCall.Listener<R> listener) {
        if (headers != null) {
            listener.onHeaders(headers);
        }
        messages.forEach(listener::onMessage);
    }

    private final class Tracer extends ClientStreamTracer {

        private volatile boolean hasMessage;

        @Override
        public void streamCreated(Attributes transport, Metadata metadata) {
            sent = true;
        }

        @Override
        public void inboundMessage(int number) {
            hasMessage = true;
            rejectedByPeer = false;
        }

        @Override
        public void inboundTrailers(Metadata trailers) {
            rejectedByPeer = !hasMessage;
        }
    }
}
