package io.assent.benchmarks.process;

import io.assent.launcher.Command;
import io.assent.launcher.Jvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Starts and inspects other JVMs with the JDK that runs this process. */
public final class Java {

    private static final Pattern TOTAL = Pattern.compile("(?m)^Total\\s+\\d+\\s+(\\d+)");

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

    /** Runs a diagnostic command in another JVM. */
    public static String jcmd(long pid, String... arguments) {
        List<String> command = new ArrayList<>(List.of(Jvm.tool("jcmd"), Long.toString(pid)));
        command.addAll(List.of(arguments));
        return Command.of(command).output();
    }

    /** Bytes of live objects in another JVM, after a full collection. */
    public static long liveBytes(long pid) {
        return parseLiveBytes(jcmd(pid, "GC.class_histogram"))
                .orElseThrow(() -> new IllegalStateException("The class histogram of " + pid + " has no total"));
    }

    static Optional<Long> parseLiveBytes(String histogram) {
        Matcher total = TOTAL.matcher(histogram);
        return total.find() ? Optional.of(Long.parseLong(total.group(1))) : Optional.empty();
    }
}
