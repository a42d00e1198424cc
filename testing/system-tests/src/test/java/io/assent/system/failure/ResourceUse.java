package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import io.assent.launcher.Jvm;
import io.assent.launcher.Server;
import java.io.File;

/** What a coordinator's process holds after a full garbage collection. */
record ResourceUse(long heapMegabytes, int threads, int files, long diskMegabytes) {

    private static final long MB = 1024 * 1024;

    static ResourceUse of(Server node, FaultyHosts hosts) {
        String histogram = Command.of(Jvm.tool("jcmd"), Long.toString(node.pid()), "GC.class_histogram")
                .output()
                .strip();
        // The collector turns dead objects that are not worth compacting into fillers.
        long heap = histogram
                .lines()
                .map(line -> line.strip().split(" +", -1))
                .filter(columns -> columns.length > 3 && columns[0].endsWith(":") && !columns[3].contains("vm.Filler"))
                .mapToLong(columns -> Long.parseLong(columns[2]))
                .sum();
        assertThat(heap).as(histogram).isPositive();
        File process = new File("/proc/" + node.pid());
        return new ResourceUse(
                heap / MB,
                new File(process, "task").list().length,
                new File(process, "fd").list().length,
                hosts.usedBytes(node.name()) / MB);
    }

    /** The margins cover the log's open segments, and pools that grow on demand. */
    void assertLevelWith(ResourceUse earlier) {
        assertThat(heapMegabytes).as("heap").isLessThan(earlier.heapMegabytes + 8);
        assertThat(threads).as("threads").isLessThan(earlier.threads + 40);
        assertThat(files).as("file descriptors").isLessThan(earlier.files + 100);
        assertThat(diskMegabytes).as("disk").isLessThan(earlier.diskMegabytes + 50);
    }
}
