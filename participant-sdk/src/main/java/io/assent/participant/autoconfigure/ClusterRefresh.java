package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationListener;

/**
 * Fetches the cluster's nodes and settings in the background, after startup and then periodically. Even an idle service
 * thereby learns of new nodes before the old ones are removed. A failure is harmless.
 */
final class ClusterRefresh implements ApplicationListener<ApplicationReadyEvent>, AutoCloseable {

    static final Duration INTERVAL = Duration.ofSeconds(30);

    private static final Logger LOG = LoggerFactory.getLogger(ClusterRefresh.class);

    private final CoordinatorClient coordinators;
    private final Duration timeout;
    private final Duration interval;
    private final Thread thread = BackgroundThreads.virtual("assent-cluster").newThread(this::run);

    ClusterRefresh(CoordinatorClient coordinators, Duration timeout, Duration interval) {
        this.coordinators = coordinators;
        this.timeout = timeout;
        this.interval = interval;
    }

    /** Starts the thread only once, although each child context publishes the event again. */
    @Override
    public synchronized void onApplicationEvent(ApplicationReadyEvent event) {
        if (thread.getState() == Thread.State.NEW) {
            thread.start();
        }
    }

    private void run() {
        try {
            coordinators.cluster(Deadline.in(timeout));
        } catch (RuntimeException e) {
            LOG.info("No coordinator is available yet: {}", e.getMessage());
        }
        try {
            while (true) {
                Thread.sleep(interval);
                refresh();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // The application is shutting down.
        }
    }

    /**
     * Fetches the nodes again. With the SDK's own client, this method avoids {@link CoordinatorClient#cluster}, which
     * records any node's response as a successful contact. The health indicator would then report the coordinators as
     * available even if the cluster had no leader.
     */
    private void refresh() {
        try {
            if (coordinators instanceof RestCoordinatorClient client) {
                client.refreshNodes();
            } else {
                coordinators.cluster(Deadline.in(timeout));
            }
        } catch (RuntimeException e) {
            LOG.debug("Failed to refresh the list of the cluster's nodes", e);
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
