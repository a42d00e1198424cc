package io.assent.benchmarks.scaling;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** Measures the size of a directory that a running process is changing. */
final class DiskUse {

    private DiskUse() {}

    /** Returns the megabytes in the files under the given directories. A file with several hard links counts once. */
    static double megabytes(Path... directories) throws IOException {
        Map<Object, Long> sizes = new HashMap<>();
        for (Path directory : directories) {
            Files.walkFileTree(directory, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    sizes.put(Objects.requireNonNullElse(attributes.fileKey(), file), attributes.size());
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFileFailed(Path file, IOException deleted) {
                    return FileVisitResult.CONTINUE;
                }
            });
        }
        return sizes.values().stream().mapToLong(Long::longValue).sum() / 1e6;
    }
}
