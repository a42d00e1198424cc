package io.assent.coordinator.cluster.version;

import java.io.IOException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/** Runs the {@link VersionGate} periodically. It has a thread of its own, because the gate waits for other nodes. */
@Component
public final class VersionTask implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(VersionTask.class);
    private static final long INTERVAL_MILLIS = 200;
    private static final long CLOSE_TIMEOUT_SECONDS = 5;

    private final VersionGate gate;
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor(
            Thread.ofVirtual().name("assent-version").factory());

    /** Whether the previous run failed, so that a lasting failure is logged once. */
    private boolean failing;

    VersionTask(VersionGate gate) {
        this.gate = gate;
    }

    /** Starts the task. The logs must be running. */
    public void start() {
        var _ = scheduler.scheduleWithFixedDelay(this::run, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void run() {
        try {
            gate.advance();
            failing = false;
        } catch (IOException | RuntimeException e) {
            if (!failing) {
                LOG.error("Failed to raise the cluster version, will retry", e);
            }
            failing = true;
        }
    }

    /** Stops the task and waits for a run in progress, which may write to the data directory. */
    @Override
    public void close() {
        scheduler.shutdown();
        try {
            scheduler.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
