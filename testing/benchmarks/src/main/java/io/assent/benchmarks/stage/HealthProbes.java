package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.Timeline;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Probes the liveness and readiness of a node as Kubernetes does by default: on a new connection, within a second. */
final class HealthProbes implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final Duration INTERVAL = Duration.ofMillis(250);
    private static final List<String> PATHS = List.of("/actuator/health/liveness", "/actuator/health/readiness");

    private final ScheduledExecutorService scheduler = Executors.newScheduledThreadPool(PATHS.size());
    private final Timeline sent = new Timeline();
    private final Timeline answered = new Timeline();

    /** Starts probing. */
    HealthProbes(URI node) {
        for (String path : PATHS) {
            var _ = scheduler.scheduleWithFixedDelay(
                    () -> probe(node.resolve(path)), 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void probe(URI uri) {
        long start = System.nanoTime();
        sent.add(start);
        if (isUp(uri) && System.nanoTime() - start <= TIMEOUT.toNanos()) {
            answered.add(start);
        }
    }

    private static boolean isUp(URI uri) {
        try {
            HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
            connection.setConnectTimeout((int) TIMEOUT.toMillis());
            connection.setReadTimeout((int) TIMEOUT.toMillis());
            connection.setRequestProperty("Connection", "close");
            try {
                return connection.getResponseCode() == 200;
            } finally {
                connection.disconnect();
            }
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the number of probes sent in a window of {@link System#nanoTime} values. */
    long sentBetween(long from, long to) {
        return sent.countBetween(from, to);
    }

    /** Returns how many of the probes sent in a window received status 200 in time. */
    long answeredBetween(long from, long to) {
        return answered.countBetween(from, to);
    }

    /** Stops probing, and waits for the probes in progress. */
    @Override
    public void close() {
        scheduler.close();
    }
}
