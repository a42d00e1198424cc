package io.assent.benchmarks.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Tells whether the benchmarks may change the network, because {@code testing/benchmarks/run} has isolated them. */
final class NetworkNamespace {

    private NetworkNamespace() {}

    /** Returns whether this process has another network namespace than its parent. */
    static boolean isSeparate() {
        ProcessHandle self = ProcessHandle.current();
        try {
            return !of(self).equals(of(self.parent().orElse(self)));
        } catch (IOException e) {
            return false; // Only Linux has these links.
        }
    }

    private static Path of(ProcessHandle process) throws IOException {
        return Files.readSymbolicLink(Path.of("/proc/" + process.pid() + "/ns/net"));
    }
}
