package io.assent.coordinator.saga;

import io.assent.coordinator.delivery.DeliveryProperties;
import io.assent.coordinator.routing.TimedExchange;
import io.assent.coordinator.security.AllowedLinks;
import io.assent.protocol.api.LraHeaders;
import io.assent.protocol.saga.Callback;
import io.assent.protocol.saga.CallbackResult;
import io.assent.protocol.saga.Links;
import io.assent.protocol.saga.Participant;
import io.assent.protocol.saga.Progress;
import io.assent.protocol.saga.Relation;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaLimits;
import io.assent.protocol.saga.SagaStatus;
import io.assent.protocol.saga.Scope;
import io.assent.transport.RemoteText;
import io.assent.transport.Tls;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.stereotype.Component;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/** Sends one attempt of a callback to a saga's participant. It neither retries nor follows redirects. Thread-safe. */
@Component
final class CallbackClient implements AutoCloseable {

    private final AllowedLinks allowed;
    private final Duration timeout;
    private final Tls tls;
    private final SagaCounters counters;

    /** Created on first use, because a client has a thread. */
    private final SingletonSupplier<HttpClient> http;

    private volatile boolean used;

    /**
     * The result of an attempt.
     *
     * @param arrived whether the participant may have received a request
     * @param error a description of the response, unless the participant has finished
     * @param statusUrl an allowed URL at which the participant offers its status, or null
     */
    record Reply(
            CallbackResult result,
            boolean arrived,
            @Nullable String error,
            @Nullable String statusUrl) {}

    CallbackClient(AllowedLinks allowed, DeliveryProperties delivery, SslBundles bundles, SagaCounters counters) {
        this.allowed = allowed;
        this.timeout = delivery.requestTimeout();
        this.counters = counters;
        this.tls = Tls.of("assent.delivery.ssl-bundle", delivery.sslBundle(), bundles);
        // Like the delivery of messages, it reads a response without a thread handoff.
        this.http = SingletonSupplier.of(() -> tls.httpClient()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(delivery.connectTimeout())
                .executor(Runnable::run)
                .build());
    }

    /**
     * Makes one attempt, and blocks until it has ended.
     *
     * @param mayHaveArrived whether an earlier attempt may have arrived, in which case a status link is asked first
     */
    Reply send(Saga saga, Callback callback, boolean mayHaveArrived) {
        Participant participant = saga.participant(callback.participant()).orElseThrow();
        if (mayHaveArrived
                && callback.relation() == saga.awaitedFrom(participant)
                && participant.links().has(Relation.STATUS)) {
            Reply status = send(saga, participant, callback, Relation.STATUS);
            if (status.result() != CallbackResult.NOT_RECEIVED) {
                return status;
            }
        }
        return send(saga, participant, callback, callback.relation());
    }

    private Reply send(Saga saga, Participant participant, Callback callback, Relation link) {
        URI url = URI.create(participant.links().url(link));
        Reply reply = allowed.findRejection(url)
                .map(reason -> unknown(false, link, reason))
                .orElseGet(() -> exchange(request(saga, participant, callback, link, url), link, response -> {
                    String body = bodyOf(response);
                    CallbackResult result = link == Relation.STATUS
                            ? resultOfStatus(participant, callback, response.statusCode(), body)
                            : CallbackResult.ofResponse(link, response.statusCode(), body);
                    if (result == CallbackResult.FINISHED
                            && link != Relation.STATUS
                            && participant.links().isOfSdk()
                            && !isConfirmedByEndpoint(response)) {
                        return unknown(
                                true,
                                link,
                                "returned HTTP " + response.statusCode() + " without " + LraHeaders.CALLBACK
                                        + ": done, which is no confirmation; check for a proxy or a filter"
                                        + (body.isEmpty() ? "" : ": " + body));
                    }
                    String error = describe(link, "returned HTTP " + response.statusCode() + detailOf(body));
                    return new Reply(
                            result, true, result == CallbackResult.FINISHED ? null : error, statusUrl(response));
                }));
        counters.recordCallback(link, reply.result());
        return reply;
    }

    /** Returns whether a success comes from the endpoint of the SDK or a client, and not from a filter in front of it. */
    private static boolean isConfirmedByEndpoint(HttpResponse<String> response) {
        return response.headers().allValues(LraHeaders.CALLBACK).contains("done");
    }

    /** A participant that does not know the saga has finished only if it is known to have accepted the request. */
    private static CallbackResult resultOfStatus(Participant participant, Callback callback, int status, String body) {
        Progress progress = participant.progress();
        boolean accepted = progress.forget() == Progress.Forget.OWED;
        // In a nested saga, the request that it accepted may have been the completion before this compensation.
        boolean nested = participant.scope() != Scope.ROOT;
        boolean proven = accepted && !(nested && callback.relation() == Relation.COMPENSATE);
        return (status == 404 || status == 410) && !proven
                ? CallbackResult.NOT_RECEIVED
                : CallbackResult.ofStatus(callback.relation(), nested, status, body);
    }

    private HttpRequest request(Saga saga, Participant participant, Callback callback, Relation link, URI url) {
        int scope = participant.scope();
        HttpRequest.Builder request = HttpRequest.newBuilder(url)
                .header("User-Agent", "assent-coordinator")
                .header(link == Relation.AFTER ? LraHeaders.ENDED : LraHeaders.CONTEXT, SagaUrls.of(saga, scope))
                .header(LraHeaders.RECOVERY, SagaUrls.recovery(saga, scope, participant.number()));
        if (scope != Scope.ROOT) {
            request.header(
                    LraHeaders.PARENT, SagaUrls.of(saga, saga.scope(scope).parent()));
        }
        if (!participant.data().isEmpty()) {
            request.header(LraHeaders.PARTICIPANT_DATA, participant.data());
        }
        allowed.credentialsFor(url).forEach(request::header);
        SagaStatus status = callback.status();
        return switch (link) {
            case STATUS -> request.GET().build();
            case FORGET -> request.DELETE().build();
            case COMPENSATE, COMPLETE, AFTER ->
                request.header("Content-Type", "text/plain")
                        .PUT(status == null ? BodyPublishers.noBody() : BodyPublishers.ofString(status.wireName()))
                        .build();
        };
    }

    private Reply exchange(HttpRequest request, Relation link, Function<HttpResponse<String>, Reply> reader) {
        used = true;
        try {
            return reader.apply(TimedExchange.send(http.obtain(), request, head -> BodyStart.subscriber(), timeout));
        } catch (TimeoutException e) {
            return unknown(
                    true,
                    link,
                    "did not send a complete response within " + timeout.toMillis() / 1000.0
                            + " s; if it needs longer, let it return 202 or raise assent.delivery.request-timeout");
        } catch (ExecutionException e) {
            tls.logIfHandshakeFailed(request.uri(), e);
            if (e.getCause() instanceof ConnectException || e.getCause() instanceof HttpConnectTimeoutException) {
                return unknown(false, link, "did not accept a connection");
            }
            return Tls.isHandshakeFailure(e)
                    ? unknown(true, link, "failed to establish a TLS connection; check assent.delivery.ssl-bundle")
                    : unknown(true, link, "closed the connection unexpectedly");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return unknown(true, link, "was interrupted");
        }
    }

    /** Returns the body without the quotes of a JSON string. */
    private static String bodyOf(HttpResponse<String> response) {
        String body = response.body().strip();
        boolean quoted = body.length() > 1 && body.startsWith("\"") && body.endsWith("\"");
        return quoted ? body.substring(1, body.length() - 1) : body;
    }

    /** Returns the detail of a problem, or else the body, as the end of a sentence. */
    private static String detailOf(String body) {
        if (CallbackResult.isWebPage(body)) {
            return " with an HTML page, which is no confirmation; check for a proxy or a login: " + body;
        }
        if (!body.startsWith("{")) {
            return body.isEmpty() ? "" : ": " + body;
        }
        try {
            return ": " + JsonMapper.shared().readTree(body).path("detail").asString(body);
        } catch (JacksonException e) {
            return ": " + body;
        }
    }

    /** Returns the location of a 202 response if it may be called. It must not obtain the SDK's credentials. */
    private @Nullable String statusUrl(HttpResponse<String> response) {
        String location = response.headers().firstValue("Location").orElse(null);
        if (response.statusCode() != 202 || location == null) {
            return null;
        }
        try {
            URI url = response.uri().resolve(location);
            String text = url.toASCIIString();
            boolean usable = text.length() <= SagaLimits.LINK
                    && !text.contains(Links.SDK_PATH)
                    && allowed.findRejection(url).isEmpty();
            return usable ? text : null;
        } catch (IllegalArgumentException e) {
            return null; // The request is repeated instead.
        }
    }

    private static Reply unknown(boolean arrived, Relation link, String problem) {
        return new Reply(CallbackResult.UNKNOWN, arrived, describe(link, problem), null);
    }

    private static String describe(Relation link, String problem) {
        return RemoteText.singleLine("The " + link.wireName() + " link " + problem, SagaLimits.NOTE);
    }

    @Override
    public void close() {
        if (used) {
            http.obtain().shutdownNow();
        }
    }
}
