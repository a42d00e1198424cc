package io.assent.system.deployment;

import io.assent.launcher.Command;
import io.assent.protocol.Repository;
import io.assent.system.RequiredProgram;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;

/** Runs {@code deploy/helm/scale-down} with a stub of {@code kubectl} that reports three pods in generation 7. */
final class ScaleDownScript {

    static final String SECRET = "0123456789abcdef0123456789abcdef";

    private static final Path SCRIPT = Repository.path("deploy/helm/scale-down");
    private static final String KUBECTL = """
            #!/bin/sh
            case "$1 $2 $3 $4 $5" in
                "get statefulset tx -n shop") echo "7|3" ;;
                "annotate statefulset tx -n shop") echo "$7" >>annotations ;;
                *) echo "Unexpected command: $*" >&2; exit 1 ;;
            esac
            """;

    private ScaleDownScript() {}

    static Command.Result run(Path directory, int keep, String url, long timeoutSeconds) throws IOException {
        new RequiredProgram("curl", "curl").assumeInstalled();
        new RequiredProgram("jq", "jq").assumeInstalled();
        Files.setPosixFilePermissions(
                Files.writeString(directory.resolve("kubectl"), KUBECTL), PosixFilePermissions.fromString("rwx------"));
        Files.writeString(directory.resolve("annotations"), "");
        return Command.of(SCRIPT.toString(), "shop", "tx", Integer.toString(keep), url, "--noproxy", "*")
                .in(directory)
                .timeout(Duration.ofSeconds(timeoutSeconds + 60))
                .environment(variables -> {
                    variables.put("ASSENT_SECRET", SECRET);
                    variables.put("ASSENT_TIMEOUT", Long.toString(timeoutSeconds));
                    variables.put("PATH", directory + File.pathSeparator + variables.get("PATH"));
                })
                .run();
    }

    /** Returns the annotations that the last run in the directory has set on the StatefulSet. */
    static List<String> annotations(Path directory) throws IOException {
        return Files.readAllLines(directory.resolve("annotations"));
    }
}
