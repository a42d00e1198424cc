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
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/**
 * Summarises the Surefire and Failsafe reports of all tiers. The run fails if a test failed, if a test outside the
 * allowlist was skipped, or if a test class did not run at all.
 *
 * <p>{@code .ci/run} launches this file as a source program on the default JDK, so that it also works after a failed
 * build. It must therefore stay a single Java 17 file without dependencies.
 */
public final class TestReport {

    /** The reason with which a class is skipped if it takes turns with others. Such a skip is not a problem. */
    public static final String OUT_OF_TURN = "Not in the rotation of this commit";

    private static final int SLOWEST = 10;

    private final List<TestCase> tests = new ArrayList<>();
    private final Map<String, Double> secondsByClass = new TreeMap<>();
    private final Set<String> sourceClasses = new TreeSet<>();

    private enum Result {
        PASSED,
        FAILED,
        SKIPPED
    }

    private record TestCase(String className, String method, Result result, String message) {

        String id() {
            return className + "#" + method;
        }
    }

    /** Reads the reports and lists the test classes of every module directly below the root. */
    TestReport(Path root) throws IOException {
        try (Stream<Path> modules = Files.list(root)) {
            for (Path module : modules.toList()) {
                for (Path report : find(module.resolve("target"), 2, "TEST-.*\\.xml")) {
                    read(report);
                }
                Path sources = module.resolve("src/test/java");
                for (Path source : find(sources, Integer.MAX_VALUE, ".*(Test|IT)\\.java")) {
                    // Annotations and base classes never run, and CI does not run the full tier.
                    if (!Files.readString(source)
                            .matches("(?s).*\\n((public )?(@interface|abstract class) |@FullTierTest\\n).*")) {
                        sourceClasses.add(sources.relativize(source)
                                .toString()
                                .replace(".java", "")
                                .replaceAll("[/\\\\]", "."));
                    }
                }
            }
        }
    }

    /**
     * Prints the report, and exits with status 1 if there is a problem.
     *
     * @param arguments the project's root directory, and a file with one {@code class#method} per line that may be skipped
     */
    public static void main(String[] arguments) throws IOException {
        TestReport report = new TestReport(Path.of(arguments[0]));
        List<String> problems = report.problems(Files.readAllLines(Path.of(arguments[1])));
        System.out.println("Slowest test classes:");
        report.slowest().forEach(System.out::println);
        problems.forEach(System.out::println);
        System.out.println(report.totals());
        System.exit(problems.isEmpty() ? 0 : 1);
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

    private void read(Path report) throws IOException {
        Element suite;
        try {
            suite = DocumentBuilderFactory.newInstance()
                    .newDocumentBuilder()
                    .parse(report.toFile())
                    .getDocumentElement();
        } catch (ParserConfigurationException | SAXException e) {
            throw new IOException("Failed to parse the test report " + report, e);
        }
        // The profile of a tier appends its name in parentheses.
        String name = suite.getAttribute("name").replaceFirst("\\(.*", "");
        // The time of an outer class includes that of its @Nested classes, which have reports of their own.
        String className = name.replaceFirst("\\$.*", "");
        if (name.equals(className)) {
            secondsByClass.merge(className, Double.parseDouble(suite.getAttribute("time")), Double::sum);
        }
        NodeList cases = suite.getElementsByTagName("testcase");
        for (int i = 0; i < cases.getLength(); i++) {
            tests.add(testCase(className, (Element) cases.item(i)));
        }
    }

    private static TestCase testCase(String className, Element element) {
        String method = element.getAttribute("name");
        for (String tag : List.of("failure", "error", "skipped")) {
            if (element.getElementsByTagName(tag).item(0) instanceof Element detail) {
                Result result = tag.equals("skipped") ? Result.SKIPPED : Result.FAILED;
                String message =
                        detail.hasAttribute("message") ? detail.getAttribute("message") : detail.getTextContent();
                return new TestCase(
                        className,
                        method,
                        result,
                        message.strip().lines().findFirst().orElse(""));
            }
        }
        return new TestCase(className, method, Result.PASSED, "");
    }

    List<String> problems(List<String> allowedSkips) {
        List<String> problems = new ArrayList<>();
        Set<String> notRun = new TreeSet<>(sourceClasses);
        for (TestCase test : tests) {
            notRun.remove(test.className());
            if (test.result() == Result.FAILED
                    || test.result() == Result.SKIPPED
                            && !allowedSkips.contains(test.id())
                            && !test.message().equals(OUT_OF_TURN)) {
                problems.add(test.result() + ": " + test.id() + ": " + test.message());
            }
        }
        notRun.forEach(className -> problems.add("NOT RUN: " + className));
        if (tests.isEmpty()) {
            problems.add("No test has run.");
        }
        return problems;
    }

    List<String> slowest() {
        return secondsByClass.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(SLOWEST)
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
}
