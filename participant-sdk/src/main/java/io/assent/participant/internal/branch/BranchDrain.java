package io.assent.participant.internal.branch;

import io.assent.participant.Deadline;
import io.assent.protocol.participant.BranchEvent;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Shuts a participant down gracefully.
 *
 * <p>Before the web server stops, new branches are rejected and existing ones are given time to be decided. Work that
 * has not been prepared by then is abandoned. Prepared branches stay prepared in the resource, and are recovered at the
 * next startup.
 */
public final class BranchDrain implements SmartLifecycle {

    /** Stops before the web server rejects connections, which Spring Boot does at {@code DEFAULT_PHASE - 1024}. */
    static final int PHASE = SmartLifecycle.DEFAULT_PHASE - 512;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private static final Logger LOG = LoggerFactory.getLogger(BranchDrain.class);

    private final Branches branches;
    private final Duration timeout;
    private volatile boolean running;

    /**
     * Creates the lifecycle bean.
     *
     * @param timeout how long to wait for branches to be decided
     */
    public BranchDrain(Branches branches, Duration timeout) {
        this.branches = branches;
        this.timeout = timeout;
    }

    /** Accepts branches again after a stop. Spring's test context cache stops a context while others are in use. */
    @Override
    public void start() {
        branches.endShutdown();
        running = true;
    }

    @Override
    public void stop() {
        branches.beginShutdown();
        Deadline until = Deadline.in(timeout);
        while (!until.isOver() && branches.countWorking() + branches.countPrepared() > 0) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        branches.all()
                .forEach(branch -> branch.dispatch(new BranchEvent.WorkAbandoned(BranchEvent.AbandonReason.SHUTDOWN)));
        long prepared = branches.countPrepared();
        if (prepared > 0) {
            LOG.warn(
                    "Shutting down with {} branches in doubt. Their outcomes will be looked up at the next startup.",
                    prepared);
        }
        running = false;
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public int getPhase() {
        return PHASE;
    }
}
