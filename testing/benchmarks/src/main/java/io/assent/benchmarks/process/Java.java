package io.assent.benchmarks.process;

import io.assent.launcher.Jvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts other JVMs with the JDK that runs this process. */
public final class Java {

    private Java() {}

    /** A command line that runs an executable jar. */
    public static List<String> jar(List<String> options, Path jar, List<String> arguments) {
        List<String> command = new ArrayList<>(List.of(Jvm.tool("java")));
        command.addAll(options);
        Path unpacked = jar.resolveSibling("options"); // Exists if deploy/unpack created the jar.
        if (Files.exists(unpacked)) {
            command.add(1, "@" + unpacked);
        }
        command.addAll(List.of("-jar", jar.toString()));
        command.addAll(arguments);
        return command;
    }

    /** A command line that runs a class of this class path. */
    public static List<String> main(List<String> options, Class<?> type, List<String> arguments) {
        return main(options, System.getProperty("java.class.path"), type.getName(), arguments);
    }

    /** A command line that runs a class of another class path. */
    public static List<String> main(List<String> options, String classPath, String type, List<String> arguments) {
        List<String> command = new ArrayList<>(List.of(Jvm.tool("java")));
        command.addAll(options);
        command.addAll(List.of("-cp", classPath, type));
        command.addAll(arguments);
        return command;
    }
}
