package io.assent.system.deployment;

import io.assent.launcher.Command;
import io.assent.launcher.Ports;
import io.assent.protocol.Repository;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the shell blocks of the page "Setting up a secured cluster", with other ports and longer timeouts. */
final class SecuredClusterPage {

    private static final Path PAGE = Repository.path("docs/operating/secured-cluster.md");
    private static final String EXAMPLE = "docs/examples/secured-cluster";
    private static final Pattern SHELL_BLOCK = Pattern.compile("(?ms)^```sh\n(.*?)^```$");
    private static final Pattern PORT = Pattern.compile("\\b(808|818|908)\\d\\b");
    private static final String KILL_SERVERS_ON_EXIT = "trap 'kill -9 $(jobs -pr) || true; wait' EXIT\n";

    private SecuredClusterPage() {}

    /** Runs all blocks in one shell, in a new directory beside the tutorial's built projects, and returns the output. */
    static String rehearse(Tutorial tutorial, Path projects) throws IOException {
        String commands = SHELL_BLOCK
                .matcher(Files.readString(PAGE))
                .results()
                .map(block -> block.group(1))
                .collect(Collectors.joining());
        Map<Integer, Integer> ports = new HashMap<>(tutorial.ports());
        Path example = Files.createDirectory(projects.resolve("secured-example"));
        try (Stream<Path> files = Files.list(Repository.path(EXAMPLE))) {
            for (Path file : files.toList()) {
                Files.writeString(example.resolve(file.getFileName()), withPorts(Files.readString(file), ports));
            }
        }
        String script = withPorts(commands, ports)
                .replace("/path/to/" + EXAMPLE, "'" + example + "'")
                .replace("/path/to/assent-coordinator.jar", "'" + TestJars.COORDINATOR + "'")
                .replace("/path/to/assent-tutorial", "'" + projects + "'");
        return Command.of("bash", "-ec", KILL_SERVERS_ON_EXIT + script)
                .in(Files.createDirectory(projects.resolve("secured")))
                .environment(SecuredClusterPage::useToolsOfThisBuild)
                .timeout(Duration.ofMinutes(10))
                .output();
    }

    private static String withPorts(String text, Map<Integer, Integer> ports) {
        return PORT.matcher(text)
                .replaceAll(port -> ports.computeIfAbsent(Integer.valueOf(port.group()), _ -> Ports.free())
                        .toString());
    }

    private static void useToolsOfThisBuild(Map<String, String> variables) {
        String java = System.getProperty("java.home");
        List<String> options =
                Timeouts.withSlowElections(Timeouts.withLongServiceTimeouts(List.of("-XX:TieredStopAtLevel=1")));
        variables.put("JAVA_HOME", java);
        variables.put("PATH", Repository.path("cli") + ":" + java + "/bin:" + variables.get("PATH"));
        variables.put("JDK_JAVA_OPTIONS", String.join(" ", options));
    }
}
