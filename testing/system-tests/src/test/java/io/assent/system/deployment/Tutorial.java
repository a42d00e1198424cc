package io.assent.system.deployment;

import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Extracts the source files and the requests from the tutorial in the manual.
 *
 * @param markdown the text of the page
 */
record Tutorial(String markdown) {

    private static final Path PAGE = Repository.path("docs/getting-started/tutorial.md");

    /** The page that adds further tests to the tutorial's stock service. */
    private static final Path TESTING_PAGE = Repository.path("docs/developing/testing.md");

    private static final Pattern PORT = Pattern.compile("\\b808\\d\\b");

    /** A line with a path in code style and a colon, followed by a fenced block with the file's content. */
    private static final Pattern FILE = Pattern.compile("(?ms)^`([\\w./-]+)`:\n\n```\\w+\n(.*?)^```$");

    /** A fenced block with a curl command, followed by a fenced block with its output. */
    private static final Pattern REQUEST = Pattern.compile("(?ms)^```sh\n(curl [^\n]+)\n```\n\n```\\w+\n(.*?)^```$");

    /** A shell command that sends a request, and the output that the tutorial shows for it. */
    record Request(String command, String expectedOutput) {}

    /** Reads the tutorial and replaces each of its ports with the port to which the map assigns it. */
    static Tutorial withPorts(Map<Integer, Integer> ports) throws IOException {
        return new Tutorial(PORT.matcher(Files.readString(PAGE)).replaceAll(port -> {
            Integer replacement = ports.get(Integer.valueOf(port.group()));
            return Objects.requireNonNull(replacement, "No replacement for port " + port.group())
                    .toString();
        }));
    }

    /** Writes the source files of all projects below the directory, including those of the page on testing. */
    void writeFiles(Path directory) throws IOException {
        for (MatchResult block : FILE.matcher(markdown + Files.readString(TESTING_PAGE))
                .results()
                .toList()) {
            Path file = directory.resolve(block.group(1));
            Files.createDirectories(Objects.requireNonNull(file.getParent()));
            Files.writeString(file, block.group(2));
        }
    }

    /** Returns the requests in the order in which the reader sends them. */
    List<Request> requests() {
        return REQUEST.matcher(markdown)
                .results()
                .map(block -> new Request(block.group(1), block.group(2)))
                .toList();
    }
}
