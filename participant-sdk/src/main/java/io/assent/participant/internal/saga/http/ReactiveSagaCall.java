package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.saga.SagaCall;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.client.reactive.ClientHttpRequest;
import org.springframework.http.client.reactive.ClientHttpRequestDecorator;
import org.springframework.web.reactive.function.client.ClientResponse;
import reactor.core.publisher.Flux;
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
        onCancel();
        call = attempt.get();
        return call.id();
    }

    private static byte[] copyOf(DataBuffer buffer) {
        byte[] bytes = new byte[buffer.readableByteCount()];
        buffer.toByteBuffer(ByteBuffer.wrap(bytes));
        return bytes;
    }

    /** Notes the response, and returns a view of it that reports an incomplete or unreadable body. */
    synchronized ClientResponse onResponse(ClientResponse response) {
        // A later filter may have replaced the body, and sent the request without this class seeing it.
        SagaCall sent = call == null ? target.startStreaming() : call;
        sent.onResponse(response.statusCode().value(), response.headers().header(SagaCall.EFFECTS_HEADER));
        AtomicBoolean received = new AtomicBoolean();
        AtomicBoolean subscribed = new AtomicBoolean();
        // Spring subscribes again to release a body, and cancels at the first buffer of one that it skips.
        ClientResponse observed = response.mutate()
                .body(body -> Flux.defer(() -> subscribed.getAndSet(true)
                        ? body
                        : body.doOnNext(buffer -> received.set(true))
                                .doOnError(failure -> sent.onBodyFailure())
                                .doOnComplete(() -> received.set(true))
                                .doOnCancel(() -> {
                                    if (!received.get()) {
                                        sent.onBodyFailure();
                                    }
                                })))
                .build();
        return new ObservedClientResponse(observed, sent);
    }

    synchronized void onFailure(Throwable failure) {
        if (call != null) {
            call.onFailure(failure);
        }
    }

    synchronized void onCancel() {
        if (call != null) {
            call.close();
        }
    }
}
