package io.assent.system.compatibility;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Accesses zip archives as file systems. */
final class Archive {

    private Archive() {}

    /** Opens an existing archive. */
    static FileSystem open(Path file) throws IOException {
        return FileSystems.newFileSystem(file);
    }

    /** Creates an empty archive, replacing the file. */
    static FileSystem create(Path file) throws IOException {
        Files.createDirectories(file.toAbsolutePath().getParent());
        Files.deleteIfExists(file);
        return FileSystems.newFileSystem(file, Map.of("create", "true"));
    }

    /** Copies the contents of a directory into or out of an archive. Existing files are not overwritten. */
    static void copy(Path from, Path to) throws IOException {
        List<Path> sources;
        try (Stream<Path> walk = Files.walk(from)) {
            sources = walk.toList();
        }
        for (Path source : sources) {
            Path target = to.resolve(from.relativize(source).toString());
            if (Files.isDirectory(source)) {
                Files.createDirectories(target);
            } else if (!Files.exists(target)) {
                Files.copy(source, target);
            }
        }
    }
}
