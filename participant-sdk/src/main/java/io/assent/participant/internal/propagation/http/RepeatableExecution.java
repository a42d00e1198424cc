package io.assent.participant.internal.propagation.http;

import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.util.ReflectionUtils;

/**
 * Makes a repeated request pass an interceptor and its successors again, as it does in Spring 7.
 *
 * <p>Spring 6 iterates over the interceptors only once. If an earlier one retried, the request would still carry the
 * transaction, but the branches in its response would go unnoticed and could be missing from the commit.
 */
final class RepeatableExecution implements ClientHttpRequestExecution, AutoCloseable {

    private static final String SINGLE_USE = "InterceptingClientHttpRequest$InterceptingRequestExecution";

    private final ClientHttpRequestExecution execution;
    private final @Nullable Field iterator;
    private final List<Object> interceptors = new ArrayList<>();

    RepeatableExecution(ClientHttpRequestInterceptor current, ClientHttpRequestExecution execution) {
        this.execution = execution;
        Class<?> type = execution.getClass();
        iterator = type.getName().endsWith(SINGLE_USE) ? ReflectionUtils.findField(type, "iterator") : null;
        if (iterator != null) {
            ReflectionUtils.makeAccessible(iterator);
            var successors = (Iterator<?>) Objects.requireNonNull(ReflectionUtils.getField(iterator, execution));
            interceptors.add(current);
            successors.forEachRemaining(interceptors::add);
        }
    }

    @Override
    public ClientHttpResponse execute(HttpRequest request, byte[] body) throws IOException {
        continueAt(1);
        return execution.execute(request, body);
    }

    /** Lets a retry by an earlier interceptor begin at the current one. */
    @Override
    public void close() {
        continueAt(0);
    }

    private void continueAt(int index) {
        if (iterator != null) {
            ReflectionUtils.setField(iterator, execution, interceptors.listIterator(index));
        }
    }
}
