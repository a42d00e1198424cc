package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.assent.launcher.Command;
import io.assent.launcher.ExtractedJar;
import io.assent.launcher.Host;
import io.assent.protocol.Repository;
import io.assent.system.RequiredProgram;
import io.assent.system.TestJars;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/** Gives each coordinator a network namespace, a small disk that can stall, and a system clock. Requires root. */
final class FaultyHosts implements AutoCloseable {

    static final List<String> NODES = List.of("n1", "n2", "n3", "n4");

    private final Path directory;
    private final Network network = Network.of(
            Stream.concat(NODES.stream(), Stream.of("bank-a", "bank-b")).toList());

    /** The syncs that wait while a disk is stalled. */
    enum Stall {
        /** Those of logs. A replica can still vote, as if a small write were overtaking a large one. */
        LOGS,
        ALL;

        private List<String> calls() {
            return this == LOGS ? List.of("fdatasync") : List.of("fdatasync", "fsync");
        }
    }

    FaultyHosts(Path directory) {
        this.directory = directory;
    }

    /** Skips the test unless this machine can create the hosts. */
    static void assumeAvailable() {
        Optional<String> unavailableReason = Network.unavailableReason();
        assumeTrue(unavailableReason.isEmpty(), () -> "No network to cut: " + unavailableReason.orElse(""));
        new RequiredProgram("faketime", "faketime").assumeInstalled();
        new RequiredProgram("nft", "nftables").assumeInstalled();
        new RequiredProgram("gcc", "build-essential").assumeInstalled();
    }

    Network network() {
        return network;
    }

    /** Returns the program of a coordinator for these hosts. Their network is local, so its open ports are not exposed. */
    List<String> coordinator(String... options) {
        List<String> all = new ArrayList<>(List.of(
                "-Dassent.security.open=true",
                "-Dassent.raft.open=true",
                "-Dassent.delivery.allowed-hosts=" + network.range(),
                "-Dassent.raft.space.low=64MB"));
        all.addAll(List.of(options));
        String jar = System.getProperty("assent.faults.jar");
        return (jar == null ? TestJars.coordinator() : new ExtractedJar(Path.of(jar), List.of()))
                .program(all.toArray(String[]::new));
    }

    void mountDisks() throws IOException {
        Path source = Repository.path("testing/system-tests/src/test/c/stall.c");
        Command.of("gcc", "-shared", "-fPIC", "-o", stallLibrary().toString(), source.toString())
                .output();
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
        prefix.addAll(List.of(
                "env",
                "LD_PRELOAD=" + stallLibrary(),
                "STALL_FDATASYNC=" + stallFile(node, "fdatasync"),
                "STALL_FSYNC=" + stallFile(node, "fsync")));
        // The command faketime appends its library to those that are already preloaded.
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

    /** Makes the node's syncs wait until {@link #resumeDisk} is called. */
    void stallDisk(String node, Stall stall) {
        try {
            for (String call : stall.calls()) {
                Files.writeString(stallFile(node, call), "");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void resumeDisk(String node) {
        Stall.ALL
                .calls()
                .forEach(call ->
                        FileSystemUtils.deleteRecursively(stallFile(node, call).toFile()));
    }

    private Path stallFile(String node, String call) {
        return directory.resolve(node + "." + call);
    }

    private Path stallLibrary() {
        return directory.resolve("stall.so");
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

    /** Restores the network, the disks and the clocks. */
    void heal() throws IOException {
        network.heal();
        for (String node : NODES) {
            resumeDisk(node);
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
