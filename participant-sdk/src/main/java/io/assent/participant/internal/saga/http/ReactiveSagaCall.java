package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.saga.CallEffect;
import io.assent.participant.internal.saga.SagaCall;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.client.reactive.ClientHttpRequest;
import org.springframework.http.client.reactive.ClientHttpRequestDecorator;
import org.springframework.web.reactive.function.client.ClientResponse;
import reactor.core.publisher.Mono;

/**
 * The {@link SagaCall} of a {@code WebClient} request. Its ID depends on the body, so it starts when the encoded body is
 * about to be written. A streamed body is neither buffered nor compared. This class is thread-safe.
 */
final class ReactiveSagaCall {

    private final SagaCall.Target target;
    private @Nullable SagaCall call;

    ReactiveSagaCall(SagaCall.Target target) {
        this.target = target;
    }

    /** Returns a view of the request that starts the call before it sends anything. */
    ClientHttpRequest observe(ClientHttpRequest request) {
        return new ClientHttpRequestDecorator(request) {

            @Override
            public Mono<Void> writeWith(Publisher<? extends DataBuffer> body) {
                if (!(body instanceof Mono)) {
                    return send(request, target::startStreaming, () -> request.writeWith(body));
                }
                return Mono.<DataBuffer>from(body)
                        .defaultIfEmpty(bufferFactory().wrap(new byte[0]))
                        .flatMap(buffer -> send(
                                request,
                                () -> target.start(copyOf(buffer)),
                                () -> request.writeWith(Mono.just(buffer))))
                        .doOnDiscard(DataBuffer.class, DataBufferUtils::release);
            }

            @Override
            public Mono<Void> writeAndFlushWith(Publisher<? extends Publisher<? extends DataBuffer>> body) {
                return send(request, target::startStreaming, () -> request.writeAndFlushWith(body));
            }

            @Override
            public Mono<Void> setComplete() {
                return send(request, () -> target.start(null), request::setComplete);
            }
        };
    }

    private Mono<Void> send(ClientHttpRequest request, Supplier<SagaCall> attempt, Supplier<Mono<Void>> write) {
        return Mono.defer(() -> {
            if (!request.isCommitted()) {
                request.getHeaders().set(SagaCall.HEADER, start(attempt));
            }
            return write.get();
        });
    }

    /** A connector or a later filter can write the request again, which is a retry. */
    private synchronized String start(Supplier<SagaCall> attempt) {
        if (call != null) {
            call.close();
        }
        call = attempt.get();
        return call.id();
    }

    private static byte[] copyOf(DataBuffer buffer) {
        byte[] bytes = new byte[buffer.readableByteCount()];
        buffer.toByteBuffer(ByteBuffer.wrap(bytes));
        return bytes;
    }

    synchronized void onResponse(ClientResponse response) {
        started().onResponse(response.statusCode().value(), response.headers().header(CallEffect.HEADER));
    }

    synchronized void onFailure(Throwable failure) {
        started().onFailure(failure);
    }

    synchronized void onCancel() {
        started().close();
    }

    /** A later filter may have replaced the body, and sent the request without this class seeing it. */
    private SagaCall started() {
        if (call == null) {
            call = target.startStreaming();
        }
        return call;
    }
}
