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
import java.util.function.BooleanSupplier;

/** Sends a request with a timeout that also covers name resolution and the response body, unlike the client's own. */
public final class TimedExchange {

    /** The interval at which a request that is still waiting checks whether to give up. */
    static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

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
        return send(client, request, body, timeout, () -> false);
    }

    /** Also throws {@link TimeoutException} if {@code givesUp} returns true after a {@link #CHECK_INTERVAL}. */
    static <T> HttpResponse<T> send(
            HttpClient client,
            HttpRequest request,
            HttpResponse.BodyHandler<T> body,
            Duration timeout,
            BooleanSupplier givesUp)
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
        long end = System.nanoTime() + timeout.toNanos();
        try {
            while (true) {
                try {
                    return exchange.get(
                            Math.min(end - System.nanoTime(), CHECK_INTERVAL.toNanos()), TimeUnit.NANOSECONDS);
                } catch (TimeoutException e) {
                    if (System.nanoTime() - end >= 0 || givesUp.getAsBoolean()) {
                        throw e;
                    }
                }
            }
        } finally {
            // An interrupted client closes the connection.
            exchange.cancel(true);
        }
    }
}
