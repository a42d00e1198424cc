package io.assent.participant.internal.http.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.assent.participant.internal.http.WireJson;
import io.assent.participant.internal.http.coordinator.BatchCollector.PendingRequest;
import io.assent.protocol.api.BatchAnswer;
import java.io.EOFException;
import java.io.IOException;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;

/**
 * Reads the response to a batch, which is a stream of JSON lines, and passes each line to its request. A request has
 * one final line, which an interim line may precede.
 */
record BatchReader(List<PendingRequest> requests) implements Flow.Subscriber<String> {

    /** Returns the subscriber for the body of a response with this status. */
    BodySubscriber<BatchReader> forStatus(int status) {
        if (status == HttpStatus.OK.value()) {
            return BodySubscribers.fromLineSubscriber(this, reader -> reader, UTF_8, "\n");
        }
        // A gateway can fail after the batch was executed. The caller of a keyed begin must then look for an orphan.
        boolean mayBeExecuted =
                HttpStatusCode.valueOf(status).is5xxServerError() && status != HttpStatus.SERVICE_UNAVAILABLE.value();
        for (PendingRequest pending : requests) {
            if (mayBeExecuted && pending.item().key() != null) {
                pending.response().completeExceptionally(new IOException("the batch failed with status " + status));
            } else {
                pending.response().complete(Optional.empty()); // It is resent individually, and gets its own error.
            }
        }
        return BodySubscribers.replacing(this);
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        subscription.request(Long.MAX_VALUE); // Bounded, because there are at most two lines per request.
    }

    @Override
    public void onNext(String text) {
        try {
            BatchAnswer line = WireJson.MAPPER.readValue(text, BatchAnswer.class);
            PendingRequest pending = requests.get(line.request());
            if (line.status() == BatchAnswer.INTERIM) {
                pending.interim().complete(line);
            } else {
                pending.response().complete(Optional.of(line));
            }
        } catch (RuntimeException e) {
            end(e); // This thread reads the responses to all requests, so it must not fail.
        }
    }

    @Override
    public void onError(Throwable failure) {
        end(failure);
    }

    @Override
    public void onComplete() {
        end(null);
    }

    /**
     * Fails every request whose final line has not arrived.
     *
     * @param failure the cause, or null if the response has ended normally
     */
    void end(@Nullable Throwable failure) {
        for (PendingRequest pending : requests) {
            if (!pending.response().isDone()) {
                pending.response()
                        .completeExceptionally(
                                failure == null
                                        ? new EOFException("the batch response has no result for this request")
                                        : failure);
            }
        }
    }
}
