package io.assent.coordinator.routing;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Sends a request with a timeout that also covers name resolution and the response body, unlike the client's own. */
public final class TimedExchange {

    private TimedExchange() {}

    /**
     * Sends the request and waits for the response. It blocks a virtual thread in {@link HttpClient#send}, because {@code
     * sendAsync} would wake a thread of the common pool for every response.
     *
     * @throws ExecutionException with the client's exception as its cause
     * @throws TimeoutException after it has cancelled the exchange
     */
    public static <T> HttpResponse<T> send(
            HttpClient client, HttpRequest request, HttpResponse.BodyHandler<T> body, Duration timeout)
            throws ExecutionException, TimeoutException, InterruptedException {
        FutureTask<HttpResponse<T>> exchange = new FutureTask<>(() -> {
            try {
                return client.send(request, body);
            } catch (IOException copy) {
                // The client throws a copy of a more general type.
                throw copy.getCause() instanceof IOException original ? original : copy;
            }
        });
        Thread.startVirtualThread(exchange);
        try {
            return exchange.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } finally {
            // An interrupted client closes the connection.
            exchange.cancel(true);
        }
    }
}
