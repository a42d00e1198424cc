package io.assent.coordinator.cluster.scaling;

import io.assent.coordinator.node.ProcessEnd;
import io.assent.coordinator.node.StartupRefusedException;
import java.io.IOException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Runs the periodic work of this package, each part on its own thread, because each can wait for other nodes. */
@Component
public final class CatalogTasks implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CatalogTasks.class);
    private static final long FOLLOW_MILLIS = 50;
    private static final long ROUND_MILLIS = 100;
    private static final long REGISTER_MILLIS = 500;
    private static final long CLOSE_TIMEOUT_SECONDS = 10;

    private final CatalogFollower follower;
    private final CatalogLeader leader;
    private final ProcessEnd processEnd;
    private final ScheduledExecutorService following = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("assent-catalog").daemon().factory());
    private final ScheduledExecutorService requesting = Executors.newScheduledThreadPool(
            2, Thread.ofVirtual().name("assent-planner-", 0).factory());

    CatalogTasks(CatalogFollower follower, CatalogLeader leader, ProcessEnd processEnd) {
        this.follower = follower;
        this.leader = leader;
        this.processEnd = processEnd;
    }

    /** Starts the tasks. The logs must be running. */
    public void start() {
        var _ = following.scheduleWithFixedDelay(this::follow, 0, FOLLOW_MILLIS, TimeUnit.MILLISECONDS);
        repeat(leader::runRound, ROUND_MILLIS);
    }

    /** Starts registering this node once it serves requests, because the cluster first checks that it can reach it. */
    @EventListener(ApplicationReadyEvent.class)
    void startRegistering() {
        repeat(follower::register, REGISTER_MILLIS);
    }

    private void follow() {
        try {
            if (!follower.apply()) {
                following.shutdown();
                processEnd.normally(CatalogBootstrap.REMOVED + " " + CatalogBootstrap.AFTER_REMOVAL);
            }
        } catch (StartupRefusedException e) {
            following.shutdown();
            processEnd.because(e.getMessage() + " " + e.action(), e);
        } catch (IOException | RuntimeException e) {
            following.shutdown();
            processEnd.because(
                    "Failed to apply a change of the cluster: " + e.getMessage()
                            + ". Check the data directory, and restart this node to resume.",
                    e);
        }
    }

    private void repeat(Runnable task, long millis) {
        AtomicBoolean failing = new AtomicBoolean();
        Runnable guarded = () -> {
            try {
                task.run();
                failing.set(false);
            } catch (RuntimeException e) {
                if (!failing.getAndSet(true) && !requesting.isShutdown()) {
                    LOG.error("A step of a cluster change failed and will be retried", e);
                }
            }
        };
        if (!requesting.isShutdown()) {
            var _ = requesting.scheduleWithFixedDelay(guarded, 0, millis, TimeUnit.MILLISECONDS);
        }
    }

    /** Stops the tasks, and waits for a replica that is being opened or deleted. */
    @Override
    public void close() {
        requesting.shutdown();
        following.shutdown();
        try {
            following.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
