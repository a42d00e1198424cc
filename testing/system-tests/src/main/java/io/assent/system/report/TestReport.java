package io.assent.system.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/**
 * Evaluates the Surefire and Failsafe reports of the modules that the POM lists. It runs in the root of the repository,
 * and has these commands:
 *
 * <ul>
 *   <li>{@code clean} deletes the reports, which would otherwise count as results of the next run.
 *   <li>{@code summarise <list>} fails if a test failed, if a test was skipped that {@code .ci/allowed-skips} does not
 *       name, or if no test ran. It writes the tests that ran to the list, as sorted lines of {@code module class#method}.
 *   <li>{@code require-all <list>...} fails if a test class is in none of the lists.
 *   <li>{@code require-ci <list>...} does the same, but leaves out the classes of the full tier.
 * </ul>
 *
 * <p>The scripts in {@code .ci} launch this file as a source program on the default JDK, so that it also works after a
 * failed build. It must therefore stay a single file without dependencies.
 */
public final class TestReport {

    private static final int SLOWEST = 10;
    private static final int MOST_EXPENSIVE = 20;

    /** The file in which {@code CpuTimeListener} records the CPU time of a module's test classes. */
    private static final String CPU_TIMES = "target/cpu-times.txt";

    private static final Pattern NEVER_RUNS = Pattern.compile("(?m)^(public )?(@interface|abstract class) ");
    private static final Pattern FULL_TIER = Pattern.compile("(?m)^@FullTierTest$");

    private final Path root;
    private final List<String> modules = new ArrayList<>();
    private final List<TestCase> tests = new ArrayList<>();
    private final Map<String, Double> secondsByClass = new TreeMap<>();

    private enum Result {
        PASSED,
        FAILED,
        SKIPPED
    }

    private record TestCase(String module, String id, Result result, String message) {}

    TestReport(Path root) throws IOException {
        this.root = root.toAbsolutePath().normalize();
        addModulesOf(this.root);
    }

    /** Runs a command, and exits with status 1 if it finds a problem. */
    public static void main(String[] arguments) throws IOException {
        TestReport report = new TestReport(Path.of(""));
        List<Path> lists = Stream.of(arguments).skip(1).map(Path::of).toList();
        List<String> problems = List.of();
        switch (arguments[0]) {
            case "clean" -> report.clean();
            case "summarise" -> {
                problems = report.summarise(lists.get(0), Files.readAllLines(Path.of(".ci", "allowed-skips")));
                System.out.println("Slowest test classes:");
                report.slowest().forEach(System.out::println);
                System.out.println("CPU time, with child processes, of the modules and the most expensive classes:");
                report.cpuTimes().forEach(System.out::println);
                System.out.println(report.totals() + ". The tests that ran are listed in " + lists.get(0));
            }
            case "require-all" -> problems = report.classesNotRun(lists, true);
            case "require-ci" -> problems = report.classesNotRun(lists, false);
            default -> throw new IllegalArgumentException("Unknown command " + arguments[0]);
        }
        problems.forEach(System.out::println);
        System.exit(problems.isEmpty() ? 0 : 1);
    }

    private void addModulesOf(Path project) throws IOException {
        NodeList children = parse(project.resolve("pom.xml")).getElementsByTagName("module");
        for (int i = 0; i < children.getLength(); i++) {
            Path module =
                    project.resolve(children.item(i).getTextContent().strip()).normalize();
            modules.add(root.relativize(module).toString());
            addModulesOf(module);
        }
    }

    void clean() throws IOException {
        for (String module : modules) {
            for (Path report : reportsOf(module)) {
                Files.delete(report);
            }
            // Failsafe checks this file even in a module in which it has run no test.
            Files.deleteIfExists(root.resolve(module).resolve("target/failsafe-reports/failsafe-summary.xml"));
            Files.deleteIfExists(root.resolve(module).resolve(CPU_TIMES));
        }
    }

    /** Reads the reports, writes the tests that ran to the list, and returns the problems. */
    List<String> summarise(Path list, List<String> allowedSkips) throws IOException {
        for (String module : modules) {
            for (Path report : reportsOf(module)) {
                read(module, parse(report));
            }
        }
        List<String> ran = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (TestCase test : tests) {
            boolean skipped = test.result() == Result.SKIPPED;
            if (!skipped) {
                ran.add(test.module() + " " + test.id());
            }
            if (test.result() == Result.FAILED || (skipped && !allowedSkips.contains(test.id()))) {
                problems.add(test.result() + ": " + test.id() + ": " + test.message());
            }
        }
        if (ran.isEmpty()) {
            problems.add("No test has run.");
        }
        Files.write(list, ran.stream().sorted().toList());
        return problems;
    }

    /** Returns a problem for each test class in the sources that has no test in any of the lists. */
    List<String> classesNotRun(List<Path> lists, boolean fullTier) throws IOException {
        Set<String> classes = new TreeSet<>();
        for (String module : modules) {
            Path sources = root.resolve(module).resolve("src/test/java");
            for (Path source : find(sources, Integer.MAX_VALUE, ".*(Test|IT)\\.java")) {
                String text = Files.readString(source);
                if (!NEVER_RUNS.matcher(text).find()
                        && (fullTier || !FULL_TIER.matcher(text).find())) {
                    String file = sources.relativize(source).toString();
                    classes.add(module + " " + file.replace(".java", "").replaceAll("[/\\\\]", "."));
                }
            }
        }
        for (Path list : lists) {
            Files.readAllLines(list).forEach(test -> classes.remove(test.replaceFirst("[$#].*", "")));
        }
        return classes.stream().map(name -> "NOT RUN: " + name).toList();
    }

    List<String> slowest() {
        return largest(secondsByClass, SLOWEST);
    }

    /** Returns the CPU time of each module, followed by that of the most expensive classes. */
    List<String> cpuTimes() throws IOException {
        Map<String, Double> byModule = new TreeMap<>();
        Map<String, Double> byClass = new TreeMap<>();
        for (String module : modules) {
            Path file = root.resolve(module).resolve(CPU_TIMES);
            for (String line : Files.exists(file) ? Files.readAllLines(file) : List.<String>of()) {
                String[] fields = line.split(" ", -1);
                double seconds = Long.parseLong(fields[1]) / 1000.0;
                byModule.merge(module, seconds, Double::sum);
                byClass.merge(module + " " + fields[0], seconds, Double::sum);
            }
        }
        return Stream.concat(largest(byModule, modules.size()).stream(), largest(byClass, MOST_EXPENSIVE).stream())
                .toList();
    }

    private static List<String> largest(Map<String, Double> seconds, int count) {
        return seconds.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(count)
                .map(entry -> String.format(Locale.ROOT, "%7.1f s  %s", entry.getValue(), entry.getKey()))
                .toList();
    }

    String totals() {
        return count(Result.PASSED) + " passed, " + count(Result.FAILED) + " failed, " + count(Result.SKIPPED)
                + " skipped";
    }

    private long count(Result result) {
        return tests.stream().filter(test -> test.result() == result).count();
    }

    private List<Path> reportsOf(String module) throws IOException {
        return find(root.resolve(module).resolve("target"), 2, "TEST-.*\\.xml");
    }

    private static List<Path> find(Path directory, int depth, String name) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(directory, depth)) {
            return files.filter(file -> String.valueOf(file.getFileName()).matches(name))
                    .toList();
        }
    }

    private static Element parse(Path file) throws IOException {
        try {
            return DocumentBuilderFactory.newInstance()
                    .newDocumentBuilder()
                    .parse(file.toFile())
                    .getDocumentElement();
        } catch (ParserConfigurationException | SAXException e) {
            throw new IOException("Failed to parse " + file, e);
        }
    }

    private void read(String module, Element suite) {
        // The profile of a tier appends its name in parentheses.
        String className = suite.getAttribute("name").replaceFirst("\\(.*", "");
        // The time of an outer class includes that of its @Nested classes, which have reports of their own.
        if (!className.contains("$")) {
            secondsByClass.merge(className, Double.parseDouble(suite.getAttribute("time")), Double::sum);
        }
        NodeList cases = suite.getElementsByTagName("testcase");
        for (int i = 0; i < cases.getLength(); i++) {
            tests.add(testCase(module, className, (Element) cases.item(i)));
        }
    }

    private static TestCase testCase(String module, String className, Element element) {
        String id = className + "#" + element.getAttribute("name");
        for (String tag : List.of("failure", "error", "skipped")) {
            if (element.getElementsByTagName(tag).item(0) instanceof Element detail) {
                Result result = tag.equals("skipped") ? Result.SKIPPED : Result.FAILED;
                String message =
                        detail.hasAttribute("message") ? detail.getAttribute("message") : detail.getTextContent();
                return new TestCase(
                        module, id, result, message.strip().lines().findFirst().orElse(""));
            }
        }
        return new TestCase(module, id, Result.PASSED, "");
    }
}
