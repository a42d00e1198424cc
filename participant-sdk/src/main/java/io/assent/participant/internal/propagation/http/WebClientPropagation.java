package io.assent.participant.internal.propagation.http;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.propagation.Caller;
import io.assent.participant.internal.propagation.OutgoingCall;
import io.assent.participant.internal.propagation.OutgoingCall.ErrorHandling;
import io.assent.participant.internal.propagation.OutgoingCall.ResponseHandling;
import io.assent.participant.internal.propagation.SagaRequest;
import io.assent.participant.internal.propagation.redirect.RedirectRejectedException;
import io.assent.participant.internal.saga.SubscriptionTask;
import io.assent.participant.saga.SagaContext;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.client.reactive.ClientHttpConnector;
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
import reactor.util.context.ContextView;

/**
 * Propagates the current transaction and saga in calls of a {@code WebClient}. This class only adapts that client to an
 * {@link OutgoingCall}, which decides what to send and how to handle the response.
 *
 * <p>Later calls of a reactive chain start on an event loop, whose thread has neither the transaction nor the saga. A
 * Reactor hook therefore copies both from the subscribing thread into the subscription's context, as Spring Security
 * does for the authentication.
 */
public final class WebClientPropagation implements ExchangeFilterFunction, AutoCloseable {

    private static final String TEMPLATE = WebClient.class.getName() + ".uriTemplate";

    private final HttpPropagator propagator;
    private final String hook = "assent-" + UUID.randomUUID();

    /** Creates the filter and installs the hook. */
    public WebClientPropagation(HttpPropagator propagator) {
        this.propagator = propagator;
        Hooks.onLastOperator(hook, WebClientPropagation::withCurrentCaller);
    }

    private static Publisher<Object> withCurrentCaller(Publisher<Object> publisher) {
        Caller caller = Caller.current();
        if (!caller.hasContext() && !caller.hasLostContext()) {
            return publisher;
        }
        Function<Context, Context> addCaller = context -> withCaller(context, caller);
        return switch (publisher) {
            case Mono<Object> mono -> mono.contextWrite(addCaller);
            case Flux<Object> flux -> flux.contextWrite(addCaller);
            default -> publisher;
        };
    }

    /** Stores the caller's transaction and saga. The saga has its own entry, which {@link SubscriptionTask} shares. */
    private static Context withCaller(Context context, Caller caller) {
        Context withTransaction =
                caller.transaction() == null && !caller.hasLostContext() ? context : context.put(Caller.class, caller);
        return SubscriptionTask.withSaga(withTransaction, caller.saga());
    }

    /** Reads the entries of {@link #withCaller}. For a missing one, it uses the current thread's value. */
    static Caller callerOf(ContextView context) {
        Caller subscriber = context.<Caller>getOrEmpty(Caller.class).orElseGet(Caller::current);
        SagaContext saga = context.getOrDefault(SagaContext.class, SagaContext.current());
        return new Caller(
                subscriber.transaction(),
                subscriber.carried(),
                saga,
                subscriber.lostTransaction(),
                subscriber.lostSaga());
    }

    @Override
    public Mono<ClientResponse> filter(ClientRequest request, ExchangeFunction next) {
        return Mono.deferContextual(context -> {
            Caller caller = callerOf(context);
            ExchangeFunction exchange = propagator.carriesContext(caller, request.url()) ? checked(next) : next;
            HttpCall call = propagator.start(
                    caller,
                    request.method().name(),
                    request.url(),
                    request.headers(),
                    request.attribute(TEMPLATE).map(String::valueOf).orElse(null));
            Mono<ClientResponse> response = send(call, request, exchange);
            if (wouldBlockEventLoop(caller.transaction())) {
                response = response.subscribeOn(Schedulers.boundedElastic());
            }
            // Unlike doFinally, these run before the subscriber continues, which may retry the call or commit.
            return response.doOnCancel(() -> {
                        call.onFailure(new CancellationException("the call was cancelled or timed out"));
                        call.close();
                    })
                    .doOnTerminate(call::close);
        });
    }

    /** Returns the exchange with its redirects checked, or one that fails if that is impossible. */
    private ExchangeFunction checked(ExchangeFunction next) {
        return propagator
                .constructedClients()
                .adaptConnectorOf(next, ExchangeFunction.class, ClientHttpConnector.class)
                .<ExchangeFunction>map(client -> _ -> Mono.error(RedirectRejectedException.ofUnchecked(client)))
                .orElse(next);
    }

    /** The first call of a transaction begins it, which may wait for a coordinator. */
    private static boolean wouldBlockEventLoop(@Nullable TransactionContext transaction) {
        return transaction != null && transaction.idIfBegun().isEmpty() && Schedulers.isInNonBlockingThread();
    }

    /** Sends the request, and sends it again for as long as the {@link OutgoingCall} requests a resend. */
    private static Mono<ClientResponse> send(HttpCall call, ClientRequest request, ExchangeFunction next) {
        Mono<ClientResponse> again = Mono.defer(() -> send(call, request, next).delaySubscription(call.pause()));
        return sendOnce(call, request, next)
                .flatMap(response -> response.map(Mono::just).orElse(again));
    }

    /** Emits the response for the application, or an empty value to send the request again. */
    private static Mono<Optional<ClientResponse>> sendOnce(
            HttpCall call, ClientRequest request, ExchangeFunction next) {
        return Mono.defer(() -> next.exchange(requestToSend(call, request)))
                .flatMap(response -> receive(call, request, response))
                .onErrorResume(
                        failure -> call.onFailure(failure) == ErrorHandling.RESEND,
                        failure -> Mono.just(Optional.empty()));
    }

    private static ClientRequest requestToSend(HttpCall call, ClientRequest request) {
        ClientRequest.Builder outgoing = ClientRequest.from(request)
                .url(call.uri())
                .headers(call::beforeSend)
                .attributes(attributes -> LoadBalancerBypass.markIfRedirected(call, attributes));
        if (call.rules() instanceof SagaRequest) {
            outgoing.body(
                    (message, context) -> request.body().insert(new ObservedClientRequest(message, call), context));
        }
        return outgoing.build();
    }

    /** Emits the response for the application, or an empty value to send the request again. */
    private static Mono<Optional<ClientResponse>> receive(
            HttpCall call, ClientRequest request, ClientResponse response) {
        ResponseHandling handling = call.onResponse(
                response.statusCode().value(), response.headers().asHttpHeaders());
        if (handling == ResponseHandling.PASS_ON) {
            Runnable onFailure = call.bodyFailureHandler();
            return Mono.just(Optional.of(onFailure == null ? response : observeBody(response, onFailure)));
        }
        return response.bodyToMono(byte[].class)
                .defaultIfEmpty(new byte[0])
                .map(problem -> call.onProblem(problem, sentHeaders(request, response)) == ErrorHandling.RESEND
                        ? Optional.empty()
                        : Optional.of(withBody(response, problem)));
    }

    /** Returns the headers after all filters, with the cookies, which a {@code WebClient} keeps apart. */
    private static HttpHeaders sentHeaders(ClientRequest request, ClientResponse response) {
        HttpHeaders sent = new HttpHeaders();
        response.request().getHeaders().forEach(sent::addAll);
        StringJoiner cookies = new StringJoiner("; ");
        request.cookies().forEach((name, values) -> values.forEach(value -> cookies.add(name + "=" + value)));
        if (cookies.length() > 0) {
            sent.add(HttpHeaders.COOKIE, cookies.toString());
        }
        return sent;
    }

    /**
     * Runs the action if the body breaks off. A failure to decode it is not seen here, but by the chain's {@link
     * SubscriptionTask}.
     */
    private static ClientResponse observeBody(ClientResponse response, Runnable onFailure) {
        AtomicBoolean subscribed = new AtomicBoolean();
        // Only the first subscription counts, because Spring subscribes again to release the body.
        return response.mutate()
                .body(body -> Flux.defer(() -> subscribed.getAndSet(true) ? body : reportingFailure(body, onFailure)))
                .build();
    }

    /**
     * Runs the action if the body fails, or is cancelled before its first buffer. A later cancellation is not a
     * failure, because Spring skips a body by cancelling it after the first buffer.
     */
    private static Flux<DataBuffer> reportingFailure(Flux<DataBuffer> body, Runnable onFailure) {
        AtomicBoolean cancelIsHarmless = new AtomicBoolean();
        return body.doOnNext(buffer -> cancelIsHarmless.set(true))
                .doOnError(failure -> onFailure.run())
                .doOnComplete(() -> cancelIsHarmless.set(true))
                .doOnCancel(() -> {
                    if (!cancelIsHarmless.get()) {
                        onFailure.run();
                    }
                });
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
