package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Mounts small file systems that a test can fill. Skips the test if the user may not mount any. */
public final class SmallDisks {

    private final List<Path> mounted = new ArrayList<>();

    /** Mounts a file system on each of the subdirectories n1 to n3. */
    public void mountThree(Path directory, int megabytes) throws IOException, InterruptedException {
        for (int n = 1; n <= 3; n++) {
            Path at = Files.createDirectories(directory.resolve("n" + n));
            assumeThat(run("mount", "-t", "tmpfs", "-o", "size=" + megabytes + "m", "tmpfs", at.toString()))
                    .as("this user may not mount a file system")
                    .isZero();
            mounted.add(at);
        }
    }

    public void unmount() throws IOException, InterruptedException {
        for (Path at : mounted) {
            run("umount", "-l", at.toString());
        }
    }

    /** Writes a new file until only the given number of bytes is free, and returns that file. */
    public static Path fill(Path at, long free) throws IOException {
        Path file = Files.createTempFile(at, "filler", "");
        byte[] block = new byte[64 * 1024];
        try (OutputStream out = Files.newOutputStream(file)) {
            while (Files.getFileStore(at).getUsableSpace() - block.length >= free) {
                out.write(block);
            }
        } catch (IOException e) {
            assertThat(free).as("the disk is full").isZero();
        }
        return file;
    }

    private static int run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        return process.waitFor(30, TimeUnit.SECONDS) ? process.exitValue() : -1;
    }
}
