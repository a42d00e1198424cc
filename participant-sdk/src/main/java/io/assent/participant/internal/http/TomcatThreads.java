package io.assent.participant.internal.http;

import io.assent.participant.internal.state.LocalBranches;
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
 * Keeps the methods that begin distributed transactions, the <i>initiators</i>, from taking all of Tomcat's request
 * threads. An initiator waits for other services and for the coordinators, whose requests to this service need a thread
 * too. If initiators held every thread, they would wait until their timeouts.
 *
 * <p>Initiators may use three quarters of the pool. Any further initiator waits before its transaction begins. The pool
 * grows by one thread during that wait, so the number of threads that do work stays as configured.
 */
public final class TomcatThreads {

    private static final int MAX_WAITING = 2_000;

    private final ThreadPoolExecutor pool;
    private final int configuredCoreSize;
    private final int configuredMaxSize;
    private final Semaphore permits;

    /** The threads that have a permit. A further transaction on such a thread needs no second one. */
    private final Set<Thread> initiating = ConcurrentHashMap.newKeySet();

    private int waiting;

    private TomcatThreads(ThreadPoolExecutor pool) {
        this.pool = pool;
        this.configuredCoreSize = pool.getCorePoolSize();
        this.configuredMaxSize = pool.getMaximumPoolSize();
        this.permits = new Semaphore(Math.max(1, configuredMaxSize * 3 / 4), true);
    }

    /**
     * Returns the function that an initiator calls before its transaction begins. The function waits for a permit for
     * up to the given time, and returns the scope that releases the permit. It does nothing on a virtual thread, or in
     * a server other than Tomcat.
     */
    @SuppressWarnings("ReferenceEquality")
    public static Function<Duration, LocalBranches.Scope> admissionFor(ApplicationContext application) {
        AtomicReference<@Nullable TomcatThreads> current = new AtomicReference<>();
        return timeout -> {
            ThreadPoolExecutor pool = requestPool(application);
            if (pool == null) {
                return () -> {};
            }
            // A restarted server has a new pool.
            TomcatThreads threads = current.updateAndGet(
                    known -> known != null && known.pool == pool ? known : new TomcatThreads(pool));
            return Objects.requireNonNull(threads).admit(timeout);
        };
    }

    /**
     * Returns Tomcat's pool of request threads, or null if it has none or the current thread is not one of Tomcat's.
     */
    private static @Nullable ThreadPoolExecutor requestPool(ApplicationContext application) {
        if (Thread.currentThread() instanceof TaskThread
                && application instanceof WebServerApplicationContext web
                && web.getWebServer() instanceof TomcatWebServer server) {
            Connector[] connectors = server.getTomcat().getService().findConnectors();
            if (connectors.length > 0
                    && connectors[0].getProtocolHandler().getExecutor() instanceof ThreadPoolExecutor pool) {
                return pool;
            }
        }
        return null;
    }

    private LocalBranches.Scope admit(Duration timeout) {
        Thread thread = Thread.currentThread();
        if (initiating.contains(thread)) {
            return () -> {};
        }
        try {
            // Unlike tryAcquire(), a timeout of zero does not overtake the threads that are waiting.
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

    /**
     * Adds a thread in place of one that is about to wait, or returns false if too many wait. It also raises the core
     * size, because only that starts a thread for a request that is already queued.
     */
    private synchronized boolean grow() {
        if (waiting == MAX_WAITING) {
            return false;
        }
        waiting++;
        pool.setMaximumPoolSize(configuredMaxSize + waiting);
        pool.setCorePoolSize(configuredMaxSize + waiting);
        return true;
    }

    private synchronized void shrink() {
        waiting--;
        pool.setCorePoolSize(waiting == 0 ? configuredCoreSize : configuredMaxSize + waiting);
        pool.setMaximumPoolSize(configuredMaxSize + waiting);
    }
}
