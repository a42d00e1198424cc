package io.assent.participant.internal.saga.http;

import feign.Capability;
import feign.Client;
import feign.Feign;
import feign.InvocationHandlerFactory;
import feign.InvocationHandlerFactory.MethodHandler;
import feign.Request;
import feign.Response;
import io.assent.participant.internal.saga.SagaCall;
import io.assent.participant.internal.saga.SagaTask;
import io.assent.participant.internal.saga.UnpropagatedWork;
import io.assent.participant.saga.SagaContext;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Records each request of an OpenFeign client that carries the current saga as a {@link SagaCall}. */
public final class SagaCallCapability implements Capability {

    @Override
    public Client enrich(Client client) {
        return (request, options) -> {
            SagaContext saga = SagaContext.current();
            if (saga == null
                    && UnpropagatedWork.checkRequest(request.httpMethod().name())) {
                return client.execute(withId(request, UnpropagatedWork.MARK), options);
            }
            if (saga == null
                    || !request.headers()
                            .getOrDefault(SagaContext.HEADER, List.of())
                            .contains(saga.url())) {
                return client.execute(request, options);
            }
            try (SagaCall call = SagaCall.to(saga, request.httpMethod().name(), request.url())
                    .start(request.body())) {
                try {
                    Response response = client.execute(withId(request, call.id()), options);
                    call.onResponse(
                            response.status(), response.headers().getOrDefault(SagaCall.EFFECTS_HEADER, List.of()));
                    return observe(response, call);
                } catch (IOException | RuntimeException e) {
                    call.onFailure(e);
                    throw e;
                }
            }
        };
    }

    /** Runs each method as a task, because its decoder can throw after a successful response. */
    @Override
    public InvocationHandlerFactory enrich(InvocationHandlerFactory factory) {
        return (target, handlers) -> {
            Map<Method, MethodHandler> tasks = new LinkedHashMap<>(handlers);
            tasks.replaceAll((method, handler) -> asTask(Feign.configKey(target.type(), method), handler));
            return factory.create(target, tasks);
        };
    }

    private static MethodHandler asTask(String name, MethodHandler handler) {
        return arguments -> SagaTask.runBlocking(name, () -> handler.invoke(arguments));
    }

    private static Request withId(Request request, String id) {
        Map<String, Collection<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.putAll(request.headers());
        headers.put(SagaCall.HEADER, List.of(id));
        return Request.create(
                request.httpMethod(),
                request.url(),
                headers,
                request.body(),
                request.charset(),
                request.requestTemplate());
    }

    private static Response observe(Response response, SagaCall call) throws IOException {
        Response.Body body = response.body();
        if (body == null || body.isRepeatable()) {
            return response;
        }
        InputStream content = new FilterInputStream(body.asInputStream()) {
            @Override
            public void close() throws IOException {
                body.close();
            }
        };
        return response.toBuilder()
                .body(new ObservedBody(content, call), body.length())
                .build();
    }
}
