package io.assent.participant.internal.propagation;

import io.assent.participant.internal.saga.SagaCall;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.http.ResponseEntity;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.support.ClientResponseWrapper;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A {@code WebClient} response that reports to its call if decoding fails, or is cancelled before the first value. */
final class ObservedClientResponse extends ClientResponseWrapper {

    private final SagaCall call;
    private final AtomicBoolean decoded = new AtomicBoolean();

    private ObservedClientResponse(ClientResponse response, SagaCall call) {
        super(response);
        this.call = call;
    }

    /** Returns a view of the response that also reports an incomplete body. */
    static ClientResponse of(ClientResponse response, SagaCall call) {
        AtomicBoolean received = new AtomicBoolean();
        AtomicBoolean subscribed = new AtomicBoolean();
        // Spring subscribes again to release a body, and cancels at the first buffer of one that it skips.
        ClientResponse observed = response.mutate()
                .body(body -> Flux.defer(() -> subscribed.getAndSet(true)
                        ? body
                        : body.doOnNext(buffer -> received.set(true))
                                .doOnError(failure -> call.onBodyFailure())
                                .doOnComplete(() -> received.set(true))
                                .doOnCancel(() -> {
                                    if (!received.get()) {
                                        call.onBodyFailure();
                                    }
                                })))
                .build();
        return new ObservedClientResponse(observed, call);
    }

    @Override
    public <T> Mono<T> bodyToMono(Class<? extends T> type) {
        return observe(super.bodyToMono(type));
    }

    @Override
    public <T> Mono<T> bodyToMono(ParameterizedTypeReference<T> type) {
        return observe(super.bodyToMono(type));
    }

    @Override
    public <T> Flux<T> bodyToFlux(Class<? extends T> type) {
        return observe(super.bodyToFlux(type));
    }

    @Override
    public <T> Flux<T> bodyToFlux(ParameterizedTypeReference<T> type) {
        return observe(super.bodyToFlux(type));
    }

    @Override
    public <T> Mono<ResponseEntity<T>> toEntity(Class<T> type) {
        return observe(super.toEntity(type));
    }

    @Override
    public <T> Mono<ResponseEntity<T>> toEntity(ParameterizedTypeReference<T> type) {
        return observe(super.toEntity(type));
    }

    @Override
    public <T> Mono<ResponseEntity<List<T>>> toEntityList(Class<T> type) {
        return observe(super.toEntityList(type));
    }

    @Override
    public <T> Mono<ResponseEntity<List<T>>> toEntityList(ParameterizedTypeReference<T> type) {
        return observe(super.toEntityList(type));
    }

    private <T> Mono<T> observe(Mono<T> body) {
        return observe(body.flux()).singleOrEmpty();
    }

    private <T> Flux<T> observe(Flux<T> body) {
        return body.doOnNext(value -> decoded.set(true))
                .doOnComplete(() -> decoded.set(true))
                .doOnError(failure -> call.onReadFailure())
                .doOnCancel(() -> {
                    if (!decoded.get()) {
                        call.onBodyFailure();
                    }
                });
    }
}
