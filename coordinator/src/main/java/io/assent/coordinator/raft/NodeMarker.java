package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.node.PropertiesFile;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.state.ClusterVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The marker file that records which node and replica own a data directory. It is kept outside the Ratis storage.
 *
 * @param node the node id
 * @param replica the member id of this node's replica in each of its groups
 * @param groups the groups that have data, each with the nodes on which it was created; the set of nodes is empty if it
 *     was not recorded
 * @param joining whether the replica has yet to join any group; if so, it has made no promises and its data may be
 *     missing
 * @param version the cluster version that this node has persisted
 * @param catalog the epoch of the catalog from which the groups were taken, or 0
 */
record NodeMarker(
        String node,
        String replica,
        SortedMap<Integer, Set<String>> groups,
        boolean joining,
        int version,
        long catalog) {

    /** The two formats of cluster version 0, which are only read. */
    private static final String FORMAT_WITHOUT_REPLICA = "1";

    private static final String FORMAT_WITH_REPLICA = "2";

    /** The format of every cluster version above 0. */
    private static final String FORMAT_WITH_VERSION = "3";

    /** A recreated marker names the original replica, whereas a join or a restore generates another replica id. */
    private static final String DAMAGE_ACTION =
            "If the rest of the data directory is intact, and was not created by a join or a restore, delete the file"
                    + " and restart the node, which recreates it. Otherwise: " + StartupRefusedException.JOIN_ANEW;

    NodeMarker {
        groups = Collections.unmodifiableSortedMap(new TreeMap<>(groups));
    }

    /** Returns the path of the marker: the configured location if there is one, else a file in the data directory. */
    static Path file(Path dataDir, @Nullable Path configuredPath) {
        return configuredPath == null ? dataDir.resolve("node") : configuredPath;
    }

    /**
     * Reads a marker file.
     *
     * @return the marker, or null if the file does not exist
     * @throws StartupRefusedException if this version does not support the file's format or its cluster version
     */
    static @Nullable NodeMarker read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return null;
        }
        Properties content = readProperties(file);
        String format = content.getProperty("format", FORMAT_WITHOUT_REPLICA);
        if (!Set.of(FORMAT_WITHOUT_REPLICA, FORMAT_WITH_REPLICA, FORMAT_WITH_VERSION)
                .contains(format)) {
            throw new StartupRefusedException(
                    "The file " + file + " has format " + format + ", which this version does not support.",
                    "Run the version that wrote it, or a newer one.");
        }
        String node = content.getProperty("node", "");
        SortedMap<Integer, Set<String>> groups = new TreeMap<>();
        for (String group : content.getProperty("groups", "").split(",", -1)) {
            if (group.matches("[0-9]{1,5}")) {
                String nodes = content.getProperty("nodes." + group, "");
                groups.put(Integer.valueOf(group), nodes.isEmpty() ? Set.of() : Set.of(nodes.split(",", -1)));
            }
        }
        return new NodeMarker(
                node,
                content.getProperty("replica", node),
                groups,
                Boolean.parseBoolean(content.getProperty("entering", "false")),
                format.equals(FORMAT_WITH_VERSION) ? readVersion(file, content) : ClusterVersion.ORIGINAL,
                Long.parseLong(content.getProperty("catalog", "0")));
    }

    private static Properties readProperties(Path file) throws IOException {
        try {
            return PropertiesFile.read(file, "node");
        } catch (StartupRefusedException e) {
            throw new StartupRefusedException(String.valueOf(e.getMessage()), DAMAGE_ACTION, e);
        }
    }

    private static int readVersion(Path file, Properties content) {
        String text = content.getProperty("version", "");
        if (!text.matches("[1-9][0-9]{0,4}")) {
            throw new StartupRefusedException(
                    "The file " + file + " is damaged: it has no valid cluster version.", DAMAGE_ACTION);
        }
        int version = Integer.parseInt(text);
        if (version > ClusterVersion.LATEST) {
            throw new StartupRefusedException(
                    "The file " + file + " has cluster version " + version
                            + ", but this release supports only versions up to " + ClusterVersion.LATEST + ".",
                    "Run the release that wrote it, or a newer one.");
        }
        return version;
    }

    /** Returns this marker with a higher cluster version. */
    NodeMarker withVersion(int raised) {
        return new NodeMarker(node, replica, groups, joining, raised, catalog);
    }

    /** Replaces the marker in a file with a function of its content, which is null if there is none. */
    static synchronized NodeMarker update(Path file, Function<@Nullable NodeMarker, NodeMarker> change)
            throws IOException {
        NodeMarker stored = read(file);
        NodeMarker next = change.apply(stored);
        if (!next.equals(stored)) {
            next.write(file);
        }
        return next;
    }

    /** Writes the marker and syncs it to disk. */
    void write(Path file) throws IOException {
        DurableFiles.createDirectories(file.toAbsolutePath().resolveSibling(""));
        boolean originalReplica = replica.equals(node);
        List<String> lines = new ArrayList<>();
        lines.add("# Identifies this node's data. Check the node's log before you change or delete anything.");
        lines.add("format=" + FORMAT_WITH_VERSION);
        lines.add("version=" + version);
        lines.add("node=" + node);
        if (!originalReplica) {
            lines.add("replica=" + replica);
        }
        lines.add("groups=" + groups.keySet().stream().map(String::valueOf).collect(Collectors.joining(",")));
        groups.forEach((group, nodes) -> lines.add("nodes." + group + "=" + String.join(",", new TreeSet<>(nodes))));
        if (joining) {
            lines.add("entering=true");
        }
        if (catalog > 0) {
            lines.add("catalog=" + catalog);
        }
        PropertiesFile.write(file, String.join("\n", lines) + "\n");
    }
}
