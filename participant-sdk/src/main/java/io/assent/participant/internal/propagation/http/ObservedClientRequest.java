package io.assent.participant.internal.propagation.http;

import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.client.reactive.ClientHttpRequest;
import org.springframework.http.client.reactive.ClientHttpRequestDecorator;
import reactor.core.publisher.Mono;

/** A {@code WebClient} request in a saga, which passes its encoded body to its call. A streamed body is not buffered. */
final class ObservedClientRequest extends ClientHttpRequestDecorator {

    private final HttpCall call;

    ObservedClientRequest(ClientHttpRequest request, HttpCall call) {
        super(request);
        this.call = call;
    }

    @Override
    public Mono<Void> writeWith(Publisher<? extends DataBuffer> body) {
        if (!(body instanceof Mono)) {
            return send(null, () -> super.writeWith(body));
        }
        return Mono.<DataBuffer>from(body)
                .defaultIfEmpty(bufferFactory().wrap(new byte[0]))
                .flatMap(buffer -> send(copyOf(buffer), () -> super.writeWith(Mono.just(buffer))))
                // A method reference would bind to the superclass DataBuffers, which Spring Boot 4.1 lacks.
                .doOnDiscard(DataBuffer.class, buffer -> DataBufferUtils.release(buffer));
    }

    @Override
    public Mono<Void> writeAndFlushWith(Publisher<? extends Publisher<? extends DataBuffer>> body) {
        return send(null, () -> super.writeAndFlushWith(body));
    }

    @Override
    public Mono<Void> setComplete() {
        return send(new byte[0], super::setComplete);
    }

    private Mono<Void> send(byte @Nullable [] body, Supplier<Mono<Void>> write) {
        return Mono.defer(() -> {
            if (!isCommitted()) {
                call.beforeWrite(getHeaders(), body);
            }
            return write.get();
        });
    }

    private static byte[] copyOf(DataBuffer buffer) {
        byte[] bytes = new byte[buffer.readableByteCount()];
        buffer.toByteBuffer(ByteBuffer.wrap(bytes));
        return bytes;
    }
}
