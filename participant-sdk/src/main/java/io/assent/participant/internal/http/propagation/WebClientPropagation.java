package io.assent.participant.internal.http.propagation;

import io.assent.participant.TransactionContext;
import io.assent.protocol.api.Headers;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFilterFunction;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;

/**
 * Propagates the current transaction in calls of a {@code WebClient}.
 *
 * <p>Later calls of a reactive chain start on an event loop, where no transaction is bound. A Reactor hook therefore
 * copies the transaction into the context of every subscription that starts inside it, as Spring Security does for the
 * authentication.
 */
public final class WebClientPropagation implements ExchangeFilterFunction, AutoCloseable {

    private static final String TEMPLATE = WebClient.class.getName() + ".uriTemplate";

    private final Propagator propagator;
    private final String hook = "assent-" + UUID.randomUUID();

    /** Creates the filter and installs the hook. */
    public WebClientPropagation(Propagator propagator) {
        this.propagator = propagator;
        Hooks.onLastOperator(hook, WebClientPropagation::withCurrentTransaction);
    }

    private static Publisher<Object> withCurrentTransaction(Publisher<Object> publisher) {
        TransactionContext transaction = TransactionContext.current();
        if (transaction == null) {
            return publisher;
        }
        Context context = Context.of(TransactionContext.class, transaction);
        return switch (publisher) {
            case Mono<Object> mono -> mono.contextWrite(context);
            case Flux<Object> flux -> flux.contextWrite(context);
            default -> publisher;
        };
    }

    @Override
    public Mono<ClientResponse> filter(ClientRequest request, ExchangeFunction next) {
        return Mono.deferContextual(reactor -> {
            TransactionContext context = reactor.getOrDefault(TransactionContext.class, TransactionContext.current());
            if (context == null) {
                return next.exchange(
                        propagator.isUnpropagated()
                                ? ClientRequest.from(request)
                                        .header(Headers.UNPROPAGATED, "?1")
                                        .build()
                                : request);
            }
            String template = request.attribute(TEMPLATE).map(String::valueOf).orElse(null);
            OutgoingCall call = propagator.start(context, request.method().name(), request.url(), template);
            Mono<ClientResponse> response = send(call, request, next);
            // Beginning the transaction blocks.
            boolean mayBlock = context.idIfBegun().isPresent() || !Schedulers.isInNonBlockingThread();
            return (mayBlock ? response : response.subscribeOn(Schedulers.boundedElastic()))
                    .doOnError(call::onFailure)
                    .doOnCancel(() -> {
                        call.onFailure(new CancellationException("the call was cancelled or timed out"));
                        call.close();
                    })
                    // Closed before the subscriber continues, which may be the method that commits.
                    .doOnSuccess(received -> call.close())
                    .doOnError(failure -> call.close());
        });
    }

    private static Mono<ClientResponse> send(OutgoingCall call, ClientRequest request, ExchangeFunction next) {
        return Mono.defer(() -> next.exchange(ClientRequest.from(request)
                        .url(call.uri())
                        .headers(call::beforeSend)
                        .build()))
                .flatMap(response -> call.onResponse(
                                response.statusCode().value(),
                                response.headers().asHttpHeaders())
                        ? response.bodyToMono(byte[].class)
                                .defaultIfEmpty(new byte[0])
                                .flatMap(problem -> call.onConflict(problem)
                                        ? send(call, request, next).delaySubscription(call.pause())
                                        : Mono.just(withBody(response, problem)))
                        : Mono.just(response))
                .onErrorResume(call::failsOver, failure -> send(call, request, next));
    }

    private static ClientResponse withBody(ClientResponse response, byte[] body) {
        return response.mutate()
                .body(consumed -> Flux.just(DefaultDataBufferFactory.sharedInstance.wrap(body)))
                .build();
    }

    /** Removes the hook. */
    @Override
    public void close() {
        Hooks.resetOnLastOperator(hook);
    }
}
