package io.assent.lra.tck;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.URLConnection;
import java.time.Duration;
import java.time.Instant;
import org.eclipse.microprofile.lra.tck.service.spi.LRACallbackException;
import org.eclipse.microprofile.lra.tck.service.spi.LRARecoveryService;

/**
 * Implements the TCK's service for awaiting callbacks. It uses the coordinator's {@code GET /recovery}, which retries
 * all due callbacks and responds with the sagas that still have some.
 */
public final class CoordinatorRecovery implements LRARecoveryService {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final ObjectMapper JSON = new ObjectMapper();

    private final URI recoveryUrl = URI.create(System.getProperty("lra.url") + "/recovery");
    private final double timeoutFactor = Double.parseDouble(System.getProperty("lra.tck.timeout.factor"));

    /**
     * Pauses for one second times the timeout factor. There is no condition to await, because the TCK also calls this
     * method before it asserts that a callback has not arrived.
     */
    @Override
    public void waitForCallbacks(URI saga) throws LRACallbackException {
        pause(Duration.ofMillis(Math.round(timeoutFactor * 1000)));
    }

    /** Makes the coordinator retry the saga's callbacks, and returns whether none is left. */
    @Override
    public boolean waitForEndPhaseReplay(URI saga) throws LRACallbackException {
        // If a callback is in flight, the first request only awaits its response, and the second one causes the retry.
        for (int request = 0; request < 2; request++) {
            if (!hasCallbacksAfterRetry(saga)) {
                return true;
            }
        }
        return false;
    }

    /** Retries until the saga has no callbacks. Unlike the TCK's default implementation, this one has a timeout. */
    @Override
    public void waitForRecovery(URI saga) throws LRACallbackException {
        Instant deadline = Instant.now().plus(TIMEOUT);
        while (hasCallbacksAfterRetry(saga)) {
            if (Instant.now().isAfter(deadline)) {
                throw new LRACallbackException(
                        "The saga " + saga + " still has callbacks after " + TIMEOUT.toSeconds() + " s");
            }
            pause(POLL_INTERVAL);
        }
    }

    private boolean hasCallbacksAfterRetry(URI saga) throws LRACallbackException {
        try {
            URLConnection connection = recoveryUrl.toURL().openConnection();
            connection.setReadTimeout((int) TIMEOUT.toMillis());
            connection.setRequestProperty("Accept", "application/json");
            // An error status makes getInputStream throw. The path identifies a saga, and the query names its parent.
            return JSON.readTree(connection.getInputStream()).findValuesAsText("lraId").stream()
                    .anyMatch(unfinished -> URI.create(unfinished).getPath().equals(saga.getPath()));
        } catch (IOException e) {
            throw new LRACallbackException("Failed to get " + recoveryUrl, e);
        }
    }

    private static void pause(Duration duration) throws LRACallbackException {
        try {
            Thread.sleep(duration.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LRACallbackException("Interrupted while waiting for callbacks", e);
        }
    }
}
