package io.assent.participant.internal.http;

import io.assent.participant.LocalBranches;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.apache.catalina.connector.Connector;
import org.apache.tomcat.util.threads.TaskThread;
import org.apache.tomcat.util.threads.ThreadPoolExecutor;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.tomcat.TomcatWebServer;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.CannotCreateTransactionException;

/**
 * Keeps initiators from taking all of Tomcat's request threads. They wait for other services and for the coordinators,
 * whose requests to this service need a thread too.
 *
 * <p>Initiators may use three quarters of the pool. A further one waits before its transaction begins, and the pool
 * grows by one thread meanwhile, so the number of threads that do work stays as configured.
 */
public final class TomcatThreads {

    private static final int MAX_WAITING = 2_000;

    private final ThreadPoolExecutor pool;
    private final int coreSize;
    private final int maxSize;
    private final Semaphore permits;
    private final Set<Thread> initiating = ConcurrentHashMap.newKeySet();
    private int waiting;

    private TomcatThreads(ThreadPoolExecutor pool) {
        this.pool = pool;
        this.coreSize = pool.getCorePoolSize();
        this.maxSize = pool.getMaximumPoolSize();
        this.permits = new Semaphore(Math.max(1, maxSize * 3 / 4), true);
    }

    /** Returns the admission of initiators. It has no effect on virtual threads or in another server. */
    public static Function<Duration, LocalBranches.Scope> admissionFor(ApplicationContext application) {
        AtomicReference<@Nullable TomcatThreads> current = new AtomicReference<>();
        return timeout -> {
            if (Thread.currentThread() instanceof TaskThread
                    && application instanceof WebServerApplicationContext web
                    && web.getWebServer() instanceof TomcatWebServer server) {
                Connector[] connectors = server.getTomcat().getService().findConnectors();
                if (connectors.length > 0
                        && connectors[0].getProtocolHandler().getExecutor() instanceof ThreadPoolExecutor pool) {
                    // A restarted server has a new pool.
                    return Objects.requireNonNull(current.updateAndGet(
                                    known -> known != null && known.pool == pool ? known : new TomcatThreads(pool)))
                            .admit(timeout);
                }
            }
            return () -> {};
        };
    }

    private LocalBranches.Scope admit(Duration timeout) {
        Thread thread = Thread.currentThread();
        if (initiating.contains(thread)) {
            return () -> {};
        }
        try {
            if (!permits.tryAcquire(0, TimeUnit.SECONDS) && !awaitPermit(timeout)) {
                throw new CannotCreateTransactionException(
                        "Too many requests are in distributed transactions, so this one was"
                                + " not begun. Retry later, raise server.tomcat.threads.max, or set"
                                + " spring.threads.virtual.enabled=true.");
            }
        } catch (InterruptedException e) {
            thread.interrupt();
            throw new CannotCreateTransactionException("Interrupted while waiting to begin a transaction", e);
        }
        initiating.add(thread);
        return () -> {
            initiating.remove(thread);
            permits.release();
        };
    }

    private boolean awaitPermit(Duration timeout) throws InterruptedException {
        if (!grow()) {
            return false;
        }
        try {
            return permits.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } finally {
            shrink();
        }
    }

    /** Only a larger core size starts a thread for a request that is already queued. */
    private synchronized boolean grow() {
        if (waiting == MAX_WAITING) {
            return false;
        }
        waiting++;
        pool.setMaximumPoolSize(maxSize + waiting);
        pool.setCorePoolSize(maxSize + waiting);
        return true;
    }

    private synchronized void shrink() {
        waiting--;
        pool.setCorePoolSize(waiting == 0 ? coreSize : maxSize + waiting);
        pool.setMaximumPoolSize(maxSize + waiting);
    }
}
