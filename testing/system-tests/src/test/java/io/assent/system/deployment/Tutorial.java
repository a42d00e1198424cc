package io.assent.system.deployment;

import io.assent.protocol.Repository;
import io.assent.system.documentation.ExampleFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The projects and the requests of the tutorial in the manual, on other ports.
 *
 * @param ports the replacement for each port of the tutorial
 */
record Tutorial(Map<Integer, Integer> ports) {

    private static final Path PAGE = Repository.path("docs/getting-started/tutorial.md");

    private static final Pattern PORT = Pattern.compile("\\b808\\d\\b");

    /** A fenced block with a curl command, followed by a fenced block with its output. */
    private static final Pattern REQUEST = Pattern.compile("(?ms)^```sh\n(curl [^\n]+)\n```\n\n```\\w+\n(.*?)^```$");

    /** A shell command that sends a request, and the output that the tutorial shows for it. */
    record Request(String command, String expectedOutput) {}

    /** Copies the projects into the directory. */
    void writeFiles(Path directory) throws IOException {
        for (Map.Entry<String, String> source : ExampleFiles.of("tutorial").entrySet()) {
            Path file = directory.resolve(source.getKey());
            Files.createDirectories(Objects.requireNonNull(file.getParent()));
            Files.writeString(file, replacePorts(source.getValue()));
        }
    }

    /** Returns the requests in the order in which the reader sends them. */
    List<Request> requests() throws IOException {
        return REQUEST.matcher(replacePorts(Files.readString(PAGE)))
                .results()
                .map(block -> new Request(block.group(1), block.group(2)))
                .toList();
    }

    private String replacePorts(String text) {
        return PORT.matcher(text).replaceAll(port -> {
            Integer replacement = ports.get(Integer.valueOf(port.group()));
            return Objects.requireNonNull(replacement, "No replacement for port " + port.group())
                    .toString();
        });
    }
}
