package io.assent.participant.internal.propagation.http;

import io.assent.participant.internal.http.SafeMethods;
import io.assent.protocol.api.Headers;
import java.io.IOException;
import java.util.stream.Stream;
import org.apache.hc.client5.http.HttpRequestRetryStrategy;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.core5.http.HttpRequest;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.apache.hc.core5.util.TimeValue;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;

/**
 * An Apache HttpClient retry strategy that does not retry a call that may have written in a transaction, and delegates
 * for all others. A response with status 429 and no branch shows that nothing was written.
 */
public record RetriesOutsideTransactions(HttpRequestRetryStrategy delegate) implements HttpRequestRetryStrategy {

    @Override
    public boolean retryRequest(HttpRequest request, IOException failure, int attempts, HttpContext context) {
        return !mayWriteInTransaction(request) && delegate.retryRequest(request, failure, attempts, context);
    }

    @Override
    public boolean retryRequest(HttpResponse response, int attempts, HttpContext context) {
        boolean rejectedWithoutWork = response.getCode() == HttpStatus.TOO_MANY_REQUESTS.value()
                && Stream.of(response.getHeaders(Headers.BRANCH))
                        .allMatch(line -> line.getValue().matches("end(;[^,]*)?"));
        return (rejectedWithoutWork
                        || !mayWriteInTransaction(
                                HttpClientContext.cast(context).getRequest()))
                && delegate.retryRequest(response, attempts, context);
    }

    @Override
    public TimeValue getRetryInterval(HttpResponse response, int attempts, HttpContext context) {
        return delegate.getRetryInterval(response, attempts, context);
    }

    private static boolean mayWriteInTransaction(@Nullable HttpRequest request) {
        return request != null
                && request.containsHeader(Headers.TRANSACTION)
                && !SafeMethods.contains(request.getMethod());
    }
}
