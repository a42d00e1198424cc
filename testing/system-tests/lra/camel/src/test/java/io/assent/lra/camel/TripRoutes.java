package io.assent.lra.camel;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.camel.Exchange;
import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.model.SagaCompletionMode;
import org.apache.camel.model.SagaDefinition;
import org.apache.camel.model.SagaPropagation;

/**
 * Camel routes that book the items of a trip in a saga. The body of a message is the list of items, and each item is
 * one step. The routes record the sagas that they start and the callbacks that they receive.
 */
final class TripRoutes extends RouteBuilder {

    /** An item whose step fails after it has joined the saga. */
    static final String SOLD_OUT = "sold-out";

    /** An item whose compensation fails on the first attempt. */
    static final String FLAKY = "flaky";

    private static final String ITEM = "item";

    private final List<URI> sagas = new CopyOnWriteArrayList<>();
    private final Map<URI, List<String>> callbacks = new ConcurrentHashMap<>();

    /** The exception of the step {@link #SOLD_OUT}. */
    static final class SoldOutException extends RuntimeException {}

    @Override
    public void configure() {
        from("direct:trip").saga().process(this::recordSaga).to("direct:items");

        manualSaga("direct:confirmedTrip").to("direct:items").to("saga:complete");
        manualSaga("direct:withdrawnTrip").to("direct:items").to("saga:compensate");
        manualSaga("direct:abandonedTrip").setHeader(ITEM, simple("${body[0]}")).to("direct:hold");

        from("direct:tripWithVisa")
                .saga()
                .process(this::recordSaga)
                .to("direct:visa")
                .to("direct:items");
        from("direct:visa")
                .saga()
                .propagation(SagaPropagation.REQUIRES_NEW)
                .process(this::recordSaga)
                .setHeader(ITEM, constant("visa"))
                .to("direct:book");

        from("direct:items")
                .split(body())
                .stopOnException()
                .setHeader(ITEM, body())
                .to("direct:book");
        step("direct:book").filter(header(ITEM).isEqualTo(SOLD_OUT)).throwException(new SoldOutException());
        // The time limit is part of the join, so it cannot expire before the step has joined.
        step("direct:hold").timeout(Duration.ofSeconds(1)).log("Holding ${header.item}");

        from("direct:confirm").process(exchange -> recordCallback(exchange, "confirm"));
        from("direct:release").process(this::release);
    }

    private SagaDefinition manualSaga(String endpoint) {
        return from(endpoint).saga().completionMode(SagaCompletionMode.MANUAL).process(this::recordSaga);
    }

    private SagaDefinition step(String endpoint) {
        return from(endpoint)
                .saga()
                .propagation(SagaPropagation.MANDATORY)
                .option(ITEM, header(ITEM))
                .completion("direct:confirm")
                .compensation("direct:release");
    }

    private void release(Exchange exchange) {
        boolean firstAttempt = !callbacksOf(sagaOf(exchange)).contains("fail " + FLAKY);
        if (FLAKY.equals(exchange.getMessage().getHeader(ITEM)) && firstAttempt) {
            recordCallback(exchange, "fail");
            throw new IllegalStateException("The supplier is unavailable");
        }
        recordCallback(exchange, "release");
    }

    private void recordSaga(Exchange exchange) {
        sagas.add(sagaOf(exchange));
    }

    private void recordCallback(Exchange exchange, String action) {
        callbacksOf(sagaOf(exchange)).add(action + " " + exchange.getMessage().getHeader(ITEM));
    }

    private static URI sagaOf(Exchange exchange) {
        return URI.create(exchange.getMessage().getHeader(Exchange.SAGA_LONG_RUNNING_ACTION, String.class));
    }

    /** Returns the URLs of the sagas that have started since the last call, in the order of their start. */
    List<URI> takeSagas() {
        List<URI> started = List.copyOf(sagas);
        sagas.clear();
        return started;
    }

    /** Returns the callbacks of a saga in the order of their arrival, each as an action and an item. */
    List<String> callbacksOf(URI saga) {
        return callbacks.computeIfAbsent(saga, key -> new CopyOnWriteArrayList<>());
    }
}
