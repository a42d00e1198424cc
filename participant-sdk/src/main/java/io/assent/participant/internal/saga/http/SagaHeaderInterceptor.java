package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.http.propagation.ReplacedBodyResponse;
import io.assent.participant.internal.saga.SagaCall;
import io.assent.participant.internal.saga.UnpropagatedWork;
import io.assent.participant.saga.SagaContext;
import java.io.IOException;
import org.springframework.core.Ordered;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;

/** Propagates the current saga in calls of a {@code RestClient} or {@code RestTemplate}. */
public final class SagaHeaderInterceptor implements ClientHttpRequestInterceptor, Ordered {

    /** Before the interceptor for transactions, which must be the last. */
    public static final int ORDER = Ordered.LOWEST_PRECEDENCE - 1;

    private final SagaHeaderOwnership ownership;

    /** Creates the interceptor. */
    public SagaHeaderInterceptor(SagaHeaderOwnership ownership) {
        this.ownership = ownership;
    }

    @Override
    public int getOrder() {
        return ORDER;
    }

    @Override
    public ClientHttpResponse intercept(HttpRequest request, byte[] body, ClientHttpRequestExecution execution)
            throws IOException {
        SagaContext saga = SagaContext.current();
        if (saga == null && UnpropagatedWork.checkRequest(request.getMethod().name())) {
            request.getHeaders().set(SagaCall.HEADER, UnpropagatedWork.MARK);
        }
        if (saga == null || !ownership.setsHeader(request.getHeaders().getFirst(SagaContext.HEADER) != null)) {
            return execution.execute(request, body);
        }
        request.getHeaders().set(SagaContext.HEADER, saga.url());
        try (SagaCall call = SagaCall.to(
                        saga, request.getMethod().name(), request.getURI().toString())
                .start(body)) {
            request.getHeaders().set(SagaCall.HEADER, call.id());
            request.getAttributes().put(ReadFailureObserver.CALL, call);
            ClientHttpResponse response = null;
            try {
                response = execution.execute(request, body);
                if (!request.getHeaders().getOrEmpty(SagaContext.HEADER).stream()
                                .allMatch(saga.url()::equals)
                        || !call.id().equals(request.getHeaders().getFirst(SagaCall.HEADER))) {
                    call.onHeadersReplaced();
                }
                call.onResponse(
                        response.getStatusCode().value(), response.getHeaders().getOrEmpty(SagaCall.EFFECTS_HEADER));
                return observe(response, call);
            } catch (IOException | RuntimeException e) {
                call.onFailure(e);
                if (response != null) {
                    response.close();
                }
                throw e;
            }
        }
    }

    private static ClientHttpResponse observe(ClientHttpResponse response, SagaCall call) {
        return new ReplacedBodyResponse(response, () -> new ObservedBody(response.getBody(), call));
    }
}
