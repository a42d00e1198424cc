package io.assent.system.deployment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.Map;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.JsonNode;

/**
 * Provides the Secret volumes of a rendered pod below a local directory, in the kubelet's layout. Each file is a link
 * through {@code ..data}, and an update replaces that link atomically.
 */
final class SecretVolumes {

    private final RenderedChart chart;
    private final Path root;

    SecretVolumes(RenderedChart chart, Path root) {
        this.chart = chart;
        this.root = root;
    }

    /** Creates or updates a Secret in every volume that mounts it. */
    void put(String secretName, Map<String, String> data) throws IOException {
        for (JsonNode volume : chart.pod().path("volumes")) {
            if (volume.at("/secret/secretName").asString("").equals(secretName)) {
                Map<String, String> files = new HashMap<>();
                for (JsonNode item : volume.at("/secret/items")) {
                    files.put(
                            item.path("path").asString(),
                            data.get(item.path("key").asString()));
                }
                write(mountPointOf(volume), files.isEmpty() ? data : files);
            }
        }
    }

    /** Replaces a mount path at the start of an argument's value with the local directory. */
    String relocate(String argument) {
        String result = argument;
        for (String mountPath : chart.container().findValuesAsString("mountPath")) {
            for (String prefix : new String[] {"=", "=file:"}) {
                if (argument.contains(prefix + mountPath + "/")) {
                    result = argument.replace(prefix + mountPath, prefix + root + mountPath);
                }
            }
        }
        return result;
    }

    private Path mountPointOf(JsonNode volume) {
        return chart.container()
                .path("volumeMounts")
                .valueStream()
                .filter(mount -> mount.path("name").equals(volume.path("name")))
                .map(mount -> Path.of(root + mount.path("mountPath").asString()))
                .findFirst()
                .orElseThrow();
    }

    private static void write(Path mountPoint, Map<String, String> files) throws IOException {
        Path version = Files.createTempDirectory(Files.createDirectories(mountPoint), "..version");
        for (Map.Entry<String, String> file : files.entrySet()) {
            Files.writeString(version.resolve(file.getKey()), file.getValue());
        }
        Path data = mountPoint.resolve("..data");
        Path previous = Files.exists(data) ? data.toRealPath() : null;
        Path link = Files.createSymbolicLink(mountPoint.resolve("..data_tmp"), version.getFileName());
        Files.move(link, data, StandardCopyOption.ATOMIC_MOVE);
        for (String name : files.keySet()) {
            if (!Files.exists(mountPoint.resolve(name), LinkOption.NOFOLLOW_LINKS)) {
                Files.createSymbolicLink(mountPoint.resolve(name), Path.of("..data", name));
            }
        }
        FileSystemUtils.deleteRecursively(previous);
    }
}
