package io.assent.coordinator.saga;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.HeapAllowance;
import io.assent.coordinator.leader.HeapShare;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.leader.TransactionLogProperties;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.coordinator.security.LraProperties;
import io.assent.protocol.state.RetainedFacts;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;

/**
 * Keeps a {@link SagaLeader} for each group that this node leads, and runs their periodic work.
 *
 * <p>It also runs while the LRA routes are off, so that the sagas that exist finish whichever node leads their group.
 */
@Component
public final class SagaLeaders implements SmartLifecycle {

    private static final Logger LOG = LoggerFactory.getLogger(SagaLeaders.class);
    private static final long TICK_MILLIS = 50;
    private static final long TICK_MILLIS_WITHOUT_ROUTES = 1_000;

    private final HostedGroups groups;
    private final SagaLeader.Context context;
    private final long tickMillis;
    private final Map<Integer, SagaLeader> leaders = new ConcurrentHashMap<>();
    private volatile @Nullable ScheduledExecutorService ticker;

    SagaLeaders(
            HostedGroups groups,
            SteadyClock clock,
            CallbackClient client,
            SagaCounters counters,
            TransactionLogProperties log,
            LraProperties properties) {
        this.groups = groups;
        ThreadFactory threads = Thread.ofVirtual().name("assent-saga").factory();
        this.context = new SagaLeader.Context(
                clock,
                client,
                counters,
                task -> threads.newThread(task).start(),
                log.retention(),
                properties.stuckAfter(),
                new HeapAllowance(HeapShare.CALLBACKS.bytes()));
        this.tickMillis = properties.url() == null ? TICK_MILLIS_WITHOUT_ROUTES : TICK_MILLIS;
    }

    /** Returns the leader of a group's sagas, or empty if this node does not lead the group. */
    public Optional<SagaLeader> of(Group group) {
        SagaLeader known = leaders.get(group.number());
        if (known != null && known.isCurrent()) {
            return Optional.of(known);
        }
        return Optional.ofNullable(leaders.compute(group.number(), (number, last) -> {
            if (last != null && last.isCurrent()) {
                return last;
            }
            if (last != null) {
                last.close();
            }
            Log.Leadership leadership = group.leadership();
            return leadership.ready() && group.state().isReady() && isRunning()
                    ? new SagaLeader(group, leadership.term(), context)
                    : null;
        }));
    }

    private void tick() {
        leaders.keySet().removeIf(number -> groups.group(number).isEmpty());
        for (Group group : groups.all()) {
            try {
                of(group).ifPresent(SagaLeader::tick);
            } catch (RetainedFacts.UnavailableException e) {
                LOG.debug("The store of a group is closed: group={}", group.number(), e);
            } catch (RuntimeException e) {
                LOG.error("Failed to continue the sagas of a group, will retry: group={}", group.number(), e);
            }
        }
    }

    @Override
    public void start() {
        ScheduledExecutorService started = Executors.newSingleThreadScheduledExecutor(
                Thread.ofVirtual().name("assent-saga-timer").factory());
        ticker = started;
        var _ = started.scheduleWithFixedDelay(this::tick, tickMillis, tickMillis, TimeUnit.MILLISECONDS);
    }

    @Override
    public void stop() {
        ScheduledExecutorService current = ticker;
        ticker = null;
        if (current != null) {
            current.shutdown();
        }
        leaders.values().forEach(SagaLeader::close);
    }

    @Override
    public boolean isRunning() {
        return ticker != null;
    }

    /** Starts before the web server and stops after it. */
    @Override
    public int getPhase() {
        return WebServerApplicationContext.START_STOP_LIFECYCLE_PHASE - 1;
    }
}
