package io.assent.participant.internal.saga.http;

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

    ObservedClientResponse(ClientResponse response, SagaCall call) {
        super(response);
        this.call = call;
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
