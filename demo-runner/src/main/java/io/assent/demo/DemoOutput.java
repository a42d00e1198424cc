package io.assent.demo;

import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;

/** Prints the demo's progress with the elapsed time. Thread-safe. */
final class DemoOutput {

    private final PrintStream out;
    private final long start = System.nanoTime();
    private volatile boolean muted;

    DemoOutput(PrintStream out) {
        this.out = out;
    }

    void heading(String text) {
        line("");
        event("== " + text);
    }

    /** Prints a line with the elapsed time. */
    void event(String text) {
        double seconds = Duration.ofNanos(System.nanoTime() - start).toMillis() / 1000.0;
        line(String.format(Locale.ROOT, "[%6.1f s] %s", seconds, text));
    }

    void line(String text) {
        if (!muted) {
            out.println(text);
        }
    }

    /** Suppresses further output, which during shutdown would only report the servers being stopped. */
    void mute() {
        muted = true;
    }
}
