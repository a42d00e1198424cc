package io.assent.coordinator.raft;

import java.io.File;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Measures the files that Ratis copies to a new replica. Ratis does not report the progress of a copy, but this figure
 * approaches the leader's as the copy proceeds. Files that disappear during a measurement count as empty.
 */
public final class ReplicaFootprint {

    private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_\\d+|\\d+-(\\d{1,18}))");

    private final Path groupsDirectory;

    public ReplicaFootprint(Path dataDir) {
        this.groupsDirectory = DataDirectory.groupsDirectoryOf(dataDir);
    }

    /** Returns the size of a group's latest snapshot and the log after it, or of an arriving snapshot if it is larger. */
    public long bytesOf(int group) {
        File directory = groupsDirectory
                .resolve(GroupIds.idOf(group).getUuid().toString())
                .toFile();
        Optional<File> snapshot = children(new File(directory, "sm"))
                .filter(file -> indexOf(file) >= 0)
                .max(Comparator.comparingLong(ReplicaFootprint::indexOf));
        long index = snapshot.map(ReplicaFootprint::indexOf).orElse(-1L);
        long log = children(new File(directory, "current"))
                .filter(file -> isSegmentAfter(file, index))
                .mapToLong(File::length)
                .sum();
        // Each attempt at a transfer has its own directory.
        long arriving = children(new File(directory, "tmp"))
                .max(Comparator.comparingLong(File::lastModified))
                .map(ReplicaFootprint::sizeOf)
                .orElse(0L);
        return Math.max(arriving, snapshot.map(ReplicaFootprint::sizeOf).orElse(0L) + log);
    }

    private static long indexOf(File snapshot) {
        var position = Snapshot.positionOf(snapshot.toPath());
        return position == null ? -1 : position.getIndex();
    }

    private static boolean isSegmentAfter(File file, long index) {
        Matcher name = SEGMENT.matcher(file.getName());
        return name.matches() && (name.group(1) == null || Long.parseLong(name.group(1)) > index);
    }

    private static long sizeOf(File file) {
        return file.isDirectory()
                ? children(file).mapToLong(ReplicaFootprint::sizeOf).sum()
                : file.length();
    }

    private static Stream<File> children(File directory) {
        File[] files = directory.listFiles();
        return files == null ? Stream.empty() : Stream.of(files);
    }
}
