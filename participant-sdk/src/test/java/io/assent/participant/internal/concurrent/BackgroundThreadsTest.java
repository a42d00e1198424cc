package io.assent.participant.internal.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests what the SDK's threads take over from the thread that creates them. */
class BackgroundThreadsTest {

    private static final ThreadLocal<String> TENANT = new InheritableThreadLocal<>();

    static List<ThreadFactory> factories() {
        return List.of(BackgroundThreads.virtual("virtual-"), BackgroundThreads.platform("platform-"));
    }

    private static <T> T on(ThreadFactory threads, Supplier<T> work) {
        return CompletableFuture.supplyAsync(
                        work, task -> threads.newThread(task).start())
                .join();
    }

    @ParameterizedTest
    @MethodSource("factories")
    void aThreadInheritsNoThreadLocal(ThreadFactory threads) {
        TENANT.set("north");
        try {
            assertThat(on(threads, () -> String.valueOf(TENANT.get()))).isEqualTo("null");
        } finally {
            TENANT.remove();
        }
    }

    @Test
    void aThreadHasTheContextClassLoaderOfTheCodeThatCreatedItsFactory() {
        ClassLoader application = new ClassLoader() {};
        List<ThreadFactory> factories = on(Thread::new, () -> {
            Thread.currentThread().setContextClassLoader(application);
            return factories();
        });

        assertThat(factories)
                .map(threads -> on(threads, () -> Thread.currentThread().getContextClassLoader()))
                .containsOnly(application);
    }
}
