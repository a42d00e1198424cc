package io.assent.system.security;

import io.assent.launcher.Polling;
import io.assent.transport.RotatingSecret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Set;
import java.util.stream.IntStream;

/** One secret file for each holder. Every secret is at the same version, and a rotation replaces them all. */
final class SecretFiles {

    private final Path directory;
    private final Set<String> holders;
    private volatile int version = 1;

    SecretFiles(Path directory, Set<String> holders) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.holders = holders;
        write(version);
    }

    Path file(String holder) {
        return directory.resolve(holder);
    }

    /** Returns the secret that the holder currently sends. */
    String secret(String holder) {
        return secret(holder, version);
    }

    private static String secret(String holder, int version) {
        return holder + "-" + version + "-0123456789abcdef0123456789abcdef";
    }

    /** Performs the three steps of the manual, and runs the action once each has taken effect. */
    void rotate(Runnable afterEachStep) throws IOException {
        int old = version;
        for (int[] step : new int[][] {{old, old + 1}, {old + 1, old}, {old + 1}}) {
            write(step);
            // Any use of a secret after this interval reads its file again.
            Polling.pause(RotatingSecret.RELOAD_INTERVAL);
            afterEachStep.run();
        }
    }

    private void write(int... versions) throws IOException {
        for (String holder : holders) {
            Path staged = Files.write(
                    directory.resolve("staged"),
                    IntStream.of(versions)
                            .mapToObj(each -> secret(holder, each))
                            .toList());
            Files.move(staged, file(holder), StandardCopyOption.ATOMIC_MOVE);
        }
        version = versions[0];
    }
}
