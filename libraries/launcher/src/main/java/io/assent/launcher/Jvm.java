package io.assent.launcher;

import java.lang.management.ManagementFactory;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Builds command lines for the JDK that runs this process. */
public final class Jvm {

    /** An option for a program that must detect classes that no longer fit their libraries. */
    public static final String VERIFY_CLASSES = "-XX:+BytecodeVerificationRemote";

    /** Favours startup time and a small footprint over peak throughput. The benchmarks choose their own options. */
    private static final List<String> FAST_START = List.of(
            "-XX:TieredStopAtLevel=1",
            // With that option, the default code cache is so small that it causes full collections.
            "-XX:ReservedCodeCacheSize=512m",
            "-XX:+UseSerialGC",
            "-XX:MetaspaceSize=128m",
            "-Xmx320m",
            // Saves page faults, which are expensive in virtual machines. The option exists only on Linux.
            "-XX:+IgnoreUnrecognizedVMOptions",
            "-XX:+UseTransparentHugePages",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow");

    /**
     * The options that a JVM inherits from this one. The tests and the demo turn off bytecode verification, which takes
     * about a sixth of a Spring Boot application's startup time. The other programs that users run leave it on.
     */
    private static final List<String> INHERITED = ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
            .filter(
                    Set.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote", VERIFY_CLASSES)
                            ::contains)
            .toList();

    private Jvm() {}

    /** Returns the path of a JDK program such as {@code java} or {@code jcmd}. */
    public static String tool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    /**
     * Returns the command line of a JVM that is tuned for a fast start. The {@link Watchdog} deletes its temporary files.
     *
     * @param program JVM options followed by {@code -jar} and a jar, or by a main class
     */
    public static List<String> command(List<String> program, List<String> arguments) {
        List<String> java = List.of(tool("java"), "-Djava.io.tmpdir=" + Watchdog.temporaryDirectory());
        return Stream.of(java, FAST_START, INHERITED, program, arguments)
                .flatMap(List::stream)
                .toList();
    }

    /** Returns the {@linkplain #command command line} of a Spring Boot application that listens at the URL. */
    public static List<String> springBoot(List<String> program, List<String> arguments, URI url) {
        return command(
                program,
                Stream.concat(arguments.stream(), listenAt(url).stream()).toList());
    }

    /** Returns the arguments that make a Spring Boot application listen at the URL. */
    public static List<String> listenAt(URI url) {
        return List.of("--server.address=" + url.getHost(), "--server.port=" + url.getPort());
    }

    /** Returns the size of the live objects in a running JVM, after a full garbage collection. */
    public static long liveHeapBytes(long pid) {
        String histogram = Command.of(tool("jcmd"), Long.toString(pid), "GC.class_histogram")
                .output();
        // The collector turns dead objects that are not worth compacting into fillers.
        return histogram
                .lines()
                .map(line -> line.strip().split(" +", -1))
                .filter(columns -> columns.length > 3 && columns[0].endsWith(":") && !columns[3].contains("vm.Filler"))
                .mapToLong(columns -> Long.parseLong(columns[2]))
                .reduce(Long::sum)
                .orElseThrow(() -> new LauncherException("jcmd printed no histogram: " + histogram));
    }

    /** Returns the program that runs an executable jar. */
    public static List<String> jar(Path jar) {
        return List.of("-jar", jar.toString());
    }

    /** Returns the program that runs a main class on this JVM's class path. */
    public static List<String> mainClass(Class<?> type) {
        return List.of("-cp", System.getProperty("java.class.path"), type.getName());
    }
}
