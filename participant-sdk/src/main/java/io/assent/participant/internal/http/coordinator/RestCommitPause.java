package io.assent.participant.internal.http.coordinator;

import io.assent.participant.CommitPause;
import io.assent.participant.CommitPauseException;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.protocol.api.PauseRequest;
import io.assent.protocol.api.PauseView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.PauseAdvice;
import io.assent.protocol.wire.Urls;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Pauses commits through the REST API: it begins a pause, runs the application's reads, and ends the pause. To begin
 * the pause, it tries each coordinator at most once. A failure does not affect the service's health.
 */
record RestCommitPause(CoordinatorDirectory coordinators, CoordinatorHttp http) implements CommitPause {

    /** A pause, and the node that has begun it. */
    private record Pause(URI node, String path) {}

    @Override
    public <T extends @Nullable Object> T during(Set<String> participants, Duration limit, Supplier<T> reads) {
        if (TransactionContext.current() != null || TransactionSynchronizationManager.isActualTransactionActive()) {
            throw new IllegalTransactionStateException(
                    "A commit pause cannot begin in a transaction, whose snapshot"
                            + " could be older than the pause. Call CommitPause first, and begin local transactions inside it.");
        }
        long requested = System.nanoTime();
        // An empty set means all participants, which the request expresses as null.
        Pause pause = begin(
                new PauseRequest(participants.isEmpty() ? null : new ArrayList<>(participants), limit.toString()));
        long confirmed = System.nanoTime();
        Supplier<String> advice = () -> PauseAdvice.forBrokenPause(
                limit,
                PauseRequest.MAX_LIMIT,
                Duration.ofNanos(confirmed - requested),
                Duration.ofNanos(System.nanoTime() - confirmed));
        T result;
        try {
            result = reads.get();
        } catch (Throwable failure) {
            // If the pause has not lasted, inconsistent data may have caused the failure, so end throws in its place.
            end(pause, advice.get(), failure);
            throw failure;
        }
        end(pause, advice.get(), null);
        return result;
    }

    private Pause begin(PauseRequest request) {
        // Nodes that have left the cluster must not accumulate.
        http.connections().retain(coordinators.known());
        List<String> errors = new ArrayList<>();
        for (URI node : coordinators.inOrder(CoordinatorDirectory.FIRST_GROUP)) {
            try {
                PauseView pause = http.send(HttpMethod.POST, node, ApiPaths.PAUSES, request, PauseView.class)
                        .body();
                return new Pause(node, Urls.expand(ApiPaths.PAUSE, pause.id()));
            } catch (NoResponseException e) {
                errors.add(String.valueOf(e.getMessage()));
            } catch (CoordinatorRefusedException e) {
                throw e.type().orElse(null) == ProblemType.PAUSE_REFUSED
                        ? new CommitPauseException(
                                "The commit pause did not begin: " + e.problem().detail())
                        : e;
            }
        }
        throw new CommitPauseException(
                "No coordinator began the commit pause. Check the cluster with \"assent status\","
                        + " or upgrade it if it responds with 404. Errors: " + errors);
    }

    /**
     * Ends the pause. Only status 204 proves that it has lasted until now (rule C5). Otherwise commits may have resumed
     * during the reads, which could then have seen half of a transaction.
     *
     * @param failureOfReads the exception that the reads have thrown, or null
     * @throws CommitPauseException without that proof. It has {@code failureOfReads} as a suppressed exception
     */
    private void end(Pause pause, String advice, @Nullable Throwable failureOfReads) {
        String error;
        try {
            TextRequests.Reply reply = http.sendForText(HttpMethod.DELETE, pause.node(), pause.path(), Map.of())
                    .body();
            if (reply.status() == HttpStatus.NO_CONTENT.value()) {
                return;
            }
            error = "status " + reply.status() + ", " + reply.body();
        } catch (NoResponseException e) {
            error = e.getMessage();
        }
        CommitPauseException broken = new CommitPauseException(
                "The commit pause may have ended before the reads, so their result was discarded. " + advice
                        + " Cause: " + error);
        if (failureOfReads != null) {
            broken.addSuppressed(failureOfReads);
        }
        throw broken;
    }
}
