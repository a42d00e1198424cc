package io.assent.cli.dev;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Finds the jars of the coordinator and the resolver.
 *
 * @param tool the path of {@code assent.jar}
 */
record ServerJars(Path tool) {

    static ServerJars ofThisTool() throws URISyntaxException {
        return new ServerJars(Path.of(ServerJars.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI()));
    }

    /** Returns the module's jar from the directory of the tool or, in the source tree, from its target directory. */
    Path find(String module) {
        String name = "assent-" + module + ".jar";
        return Stream.of(name, "../../" + module + "/target/" + name)
                .map(path -> tool.resolveSibling(path).normalize())
                .filter(Files::isRegularFile)
                .findFirst()
                .orElseThrow(() -> new CommandException(
                        ExitCode.FAILED,
                        name + " was not found. Build it in the source tree with"
                                + " \"./mvnw -pl cli,coordinator,resolver -am -Dmaven.test.skip package\"."
                                + " If you have copied the tool, also copy " + module + "/target/" + name + " to "
                                + tool.getParent() + "."));
    }
}
