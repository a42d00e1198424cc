package io.assent.participant.internal.saga.http;

import feign.Capability;
import feign.Client;
import feign.Request;
import feign.Response;
import io.assent.participant.internal.saga.SentRequests;
import io.assent.participant.saga.SagaContext;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Records the calls of an OpenFeign client in {@link SentRequests}. */
public final class SentRequestsCapability implements Capability {

    @Override
    public Client enrich(Client client) {
        return (request, options) -> {
            SagaContext saga = SagaContext.current();
            if (saga == null) {
                return client.execute(request, options);
            }
            try (SentRequests.Attempt attempt =
                    SentRequests.of(saga).start(request.httpMethod().name(), request.url(), request.body())) {
                try {
                    Response response = client.execute(attempt.isSecondCall() ? mark(request) : request, options);
                    attempt.onResponse(response.status());
                    return response;
                } catch (IOException | RuntimeException e) {
                    attempt.onFailure(e);
                    throw e;
                }
            }
        };
    }

    private static Request mark(Request request) {
        Map<String, Collection<String>> headers = new LinkedHashMap<>(request.headers());
        headers.put(SentRequests.HEADER, List.of("?1"));
        return Request.create(
                request.httpMethod(),
                request.url(),
                headers,
                request.body(),
                request.charset(),
                request.requestTemplate());
    }
}
