package io.assent.bank.crash;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;

/**
 * Halts the process, like kill -9, when it reaches a crash point whose marker file exists. The file is deleted first,
 * so that the restarted process does not crash again and a test can see that the point was reached.
 */
public final class CrashPoints {

    private static final int KILLED = 137;

    private final Path directory;

    /** Creates crash points that are armed by marker files in the given directory. */
    public CrashPoints(Path directory) {
        this.directory = directory;
    }

    /** Runs a step with one crash point before it and one after it. */
    <T> T around(String step, Supplier<T> work) {
        pass("before-" + step);
        T result = work.get();
        pass("after-" + step);
        return result;
    }

    /** Halts the process if the given crash point is armed. */
    public void pass(String point) {
        try {
            if (Files.deleteIfExists(directory.resolve(point))) {
                Runtime.getRuntime().halt(KILLED);
            }
        } catch (IOException e) {
            throw new IllegalStateException("Crash point " + point + " cannot be read", e);
        }
    }
}
