package io.assent.participant.internal.concurrent;

import java.time.Duration;
import java.util.concurrent.ThreadFactory;
import org.springframework.scheduling.concurrent.ExecutorConfigurationSupport;

/**
 * Creates daemon threads that inherit no {@link InheritableThreadLocal}.
 *
 * <p>Any request can cause the SDK to create a thread. With that request's tenant or user, a pooled thread would serve
 * other requests, and a callback would work only until a coordinator's message or a recovery triggers it instead.
 *
 * <p>The JDK gives such a thread the system class loader, which cannot see the classes in an executable jar. These
 * threads therefore receive the context class loader of the thread that has called this class.
 *
 * <p>A name that ends with a hyphen is followed by a number.
 */
public final class BackgroundThreads {

    private BackgroundThreads() {}

    public static ThreadFactory virtual(String name) {
        return factory(Thread.ofVirtual(), name);
    }

    public static ThreadFactory platform(String name) {
        return factory(Thread.ofPlatform().daemon(), name);
    }

    /** Gives an executor platform threads that its shutdown awaits. An interrupt would make H2 close the database file. */
    public static void configure(ExecutorConfigurationSupport executor, String name, Duration shutdownTimeout) {
        executor.setThreadFactory(platform(name));
        executor.setWaitForTasksToCompleteOnShutdown(true);
        executor.setAwaitTerminationMillis(shutdownTimeout.toMillis());
    }

    /** Runs the task on a new virtual thread, and returns that thread. */
    public static Thread start(String name, Runnable task) {
        Thread thread = virtual(name).newThread(task);
        thread.start();
        return thread;
    }

    private static ThreadFactory factory(Thread.Builder builder, String name) {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        ThreadFactory threads = (name.endsWith("-") ? builder.name(name, 0) : builder.name(name))
                .inheritInheritableThreadLocals(false)
                .factory();
        return task -> {
            Thread thread = threads.newThread(task);
            thread.setContextClassLoader(loader);
            return thread;
        };
    }
}
