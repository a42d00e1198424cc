package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.saga.SagaCall;
import io.assent.participant.internal.saga.UnpropagatedWork;
import io.assent.participant.saga.SagaContext;
import java.util.UUID;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFilterFunction;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;

/**
 * Propagates the current saga in calls of a {@code WebClient}. Later calls of a reactive chain start on an event loop,
 * so a Reactor hook copies the saga into the context of every subscription that starts inside it. Two others give each
 * operator a {@link SubscriptionTask}.
 */
public final class SagaExchangeFilter implements ExchangeFilterFunction, AutoCloseable {

    private final String hook = "assent-saga-" + UUID.randomUUID();
    private final SagaHeaderOwnership ownership;

    /** Creates the filter and installs the hooks. */
    public SagaExchangeFilter(SagaHeaderOwnership ownership) {
        this.ownership = ownership;
        Hooks.onLastOperator(hook, SagaExchangeFilter::withCurrentSaga);
        Hooks.onEachOperator(hook, SubscriptionTask::observe);
        Schedulers.onScheduleHook(hook, SubscriptionTask::onSchedule);
    }

    private static Publisher<Object> withCurrentSaga(Publisher<Object> publisher) {
        SagaContext saga = SagaContext.current();
        if (saga == null) {
            return publisher;
        }
        // An inner subscription keeps the task of the operator that has started it.
        Function<Context, Context> context = outer -> outer.<SagaContext>getOrEmpty(SagaContext.class)
                        .filter(task -> task.url().equals(saga.url()))
                        .isPresent()
                ? outer
                : outer.put(SagaContext.class, saga);
        return switch (publisher) {
            case Mono<Object> mono -> mono.contextWrite(context);
            case Flux<Object> flux -> flux.contextWrite(context);
            default -> publisher;
        };
    }

    @Override
    public Mono<ClientResponse> filter(ClientRequest request, ExchangeFunction next) {
        return Mono.deferContextual(reactor -> {
            SagaContext saga = reactor.getOrDefault(SagaContext.class, SagaContext.current());
            if (saga == null && UnpropagatedWork.checkRequest(request.method().name())) {
                return next.exchange(ClientRequest.from(request)
                        .headers(headers -> headers.set(SagaCall.HEADER, UnpropagatedWork.MARK))
                        .build());
            }
            return saga == null || !ownership.setsHeader(request.headers().getFirst(SagaContext.HEADER) != null)
                    ? next.exchange(request)
                    : exchange(saga, request, next);
        });
    }

    private static Mono<ClientResponse> exchange(SagaContext saga, ClientRequest request, ExchangeFunction next) {
        ReactiveSagaCall call = new ReactiveSagaCall(
                SagaCall.to(saga, request.method().name(), request.url().toString()));
        ClientRequest observed = ClientRequest.from(request)
                .headers(headers -> headers.set(SagaContext.HEADER, saga.url()))
                .body((message, context) -> request.body().insert(call.observe(message), context))
                .build();
        // These run before the signal goes downstream, where it may start a retry.
        return next.exchange(observed)
                .map(call::onResponse)
                .doOnError(call::onFailure)
                .doOnCancel(call::onCancel);
    }

    /** Removes the hooks. */
    @Override
    public void close() {
        Hooks.resetOnLastOperator(hook);
        Hooks.resetOnEachOperator(hook);
        Schedulers.resetOnScheduleHook(hook);
    }
}
