package io.assent.benchmarks.load;

import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/** Runs a fixed number of calls concurrently. */
public final class Callers {

    private Callers() {}

    /** A call that receives its zero-based index. */
    public interface Call {
        void make(long number) throws IOException;
    }

    /** Runs the calls and waits for all of them. A failed call is only logged. */
    public static void each(long count, int callers, Call call) {
        AtomicLong numbers = new AtomicLong();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < callers; i++) {
                threads.execute(() -> {
                    for (long n = numbers.getAndIncrement(); n < count; n = numbers.getAndIncrement()) {
                        quietly(call, n);
                    }
                });
            }
        }
    }

    private static void quietly(Call call, long number) {
        try {
            call.make(number);
        } catch (IOException e) {
            System.err.println("A request failed: " + e.getMessage());
        }
    }
}
