package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import io.assent.launcher.Host;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/** Gives each coordinator a network namespace, a small disk and a system clock of its own. Requires root. */
final class FaultyHosts implements AutoCloseable {

    static final List<String> NODES = List.of("n1", "n2", "n3", "n4");

    private final Path directory;
    private final Network network = Network.of(
            Stream.concat(NODES.stream(), Stream.of("bank-a", "bank-b")).toList());

    FaultyHosts(Path directory) {
        this.directory = directory;
    }

    Network network() {
        return network;
    }

    void mountDisks() throws IOException {
        for (String node : NODES) {
            Command.of(
                            "mount",
                            "-t",
                            "tmpfs",
                            "-o",
                            "size=512m",
                            "tmpfs",
                            Files.createDirectories(directory.resolve(node)).toString())
                    .output();
            setClock(node, 0);
        }
    }

    /** Returns a host that preloads libfaketime, which slows a JVM down, only while its clock is wrong. */
    Host host(String node) {
        Host plain = network.host(node);
        List<String> prefix = new ArrayList<>(plain.prefix());
        prefix.addAll(List.of("sh", "-c", """
                [ "$(cat "$0")" = +0d ] || export LD_PRELOAD="$(faketime -m -f +0 printenv LD_PRELOAD)"
                export FAKETIME_TIMESTAMP_FILE="$0" FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0
                exec "$@"
                """, clockFile(node).toString()));
        return new Host(plain.address(), prefix);
    }

    /** Sets the clock of the node's next process, and of a running one that started with a wrong clock. */
    void setClock(String node, int daysAhead) throws IOException {
        Files.writeString(clockFile(node), "%+dd%n".formatted(daysAhead));
    }

    private Path clockFile(String node) {
        return directory.resolve(node + ".clock");
    }

    void fillDisk(String node) {
        Command.Result result = Command.of("dd", "if=/dev/zero", "bs=1M", "count=513", "of=" + filler(node))
                .run();
        assertThat(result.succeeded())
                .as("the disk is full: %s", result.output())
                .isFalse();
    }

    private Path filler(String node) {
        return directory.resolve(node).resolve("filler");
    }

    /** Inverts one byte of a random log segment, table file or acceptor segment, and returns that file. */
    Optional<Path> damageFile(String node, Random random) throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.walk(directory.resolve(node))) {
            files = all.filter(file -> file.getFileName().toString().matches("log_.*|segment-.*|.*\\.sst")
                            && file.toFile().length() > 0)
                    .sorted()
                    .toList();
        }
        if (files.isEmpty()) {
            return Optional.empty();
        }
        Path chosen = files.get(random.nextInt(files.size()));
        try (RandomAccessFile file = new RandomAccessFile(chosen.toFile(), "rw")) {
            long position = random.nextLong(Math.min(file.length(), 4_096)); // The end may be preallocated.
            file.seek(position);
            int value = file.read();
            file.seek(position);
            file.write(~value);
        }
        return Optional.of(chosen);
    }

    void wipe(String node) throws IOException {
        try (Stream<Path> entries = Files.list(directory.resolve(node))) {
            entries.forEach(entry -> FileSystemUtils.deleteRecursively(entry.toFile()));
        }
    }

    long usedBytes(String node) {
        File disk = directory.resolve(node).toFile();
        return disk.getTotalSpace() - disk.getFreeSpace();
    }

    /** Restores the network, the free space and the clocks. */
    void heal() throws IOException {
        network.heal();
        for (String node : NODES) {
            Files.deleteIfExists(filler(node));
            setClock(node, 0);
        }
    }

    @Override
    public void close() {
        network.close();
        NODES.forEach(node ->
                Command.of("umount", "-l", directory.resolve(node).toString()).run());
    }
}
