package io.assent.system.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Rotation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@link TestReport}, which summarises the Surefire and Failsafe reports of a CI run and lists the problems that
 * fail the run.
 */
class TestReportTest {

    private static final String PASSING = "<testcase name='passes'/>";

    @TempDir
    private Path root;

    private void write(String path, String content) throws IOException {
        Path file = root.resolve(path);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
    }

    private void report(String tier, String className, int seconds, String cases) throws IOException {
        write(
                "module/target/surefire-reports/TEST-" + className + tier + ".xml",
                "<testsuite name='" + className + tier + "' time='" + seconds + "'>" + cases + "</testsuite>");
    }

    @Test
    void aSkippedTestIsReportedAsAProblemUnlessItIsOnTheAllowlist() throws IOException {
        report("", "a.OneTest", 1, PASSING + "<testcase name='needsRoot'><skipped message='not root'/></testcase>");
        TestReport report = new TestReport(root);

        assertThat(report.problems(List.of())).containsExactly("SKIPPED: a.OneTest#needsRoot: not root");
        assertThat(report.problems(List.of("a.OneTest#needsRoot"))).isEmpty();
        assertThat(report.totals()).isEqualTo("1 passed, 0 failed, 1 skipped");
    }

    @Test
    void aTestOfAnotherTurnIsNotAProblem() throws IOException {
        String skipped = "<testcase name='waits'><skipped message='" + Rotation.OUT_OF_TURN + "'/></testcase>";
        report("", "a.OneTest", 1, PASSING + skipped);

        assertThat(new TestReport(root).problems(List.of())).isEmpty();
    }

    @Test
    void aFailedTestIsReportedEvenIfItIsOnTheSkipAllowlist() throws IOException {
        report("", "a.OneTest", 1, "<testcase name='breaks'><error message='broken'/></testcase>");

        assertThat(new TestReport(root).problems(List.of("a.OneTest#breaks")))
                .containsExactly("FAILED: a.OneTest#breaks: broken");
    }

    @Test
    void aTestClassWithoutResultsIsReportedAsNotRun() throws IOException {
        for (String name : List.of("NestedTest", "AbortedTest", "ForgottenIT", "Fixture")) {
            write("module/src/test/java/a/" + name + ".java", "package a;\nclass " + name + " {}");
        }
        write("module/src/test/java/a/MarkerTest.java", "package a;\npublic @interface MarkerTest {}");
        report("", "a.NestedTest$Inner", 1, PASSING);
        report("", "a.AbortedTest", 1, "");

        assertThat(new TestReport(root).problems(List.of()))
                .containsExactly("NOT RUN: a.AbortedTest", "NOT RUN: a.ForgottenIT");
    }

    @Test
    void aRunWithoutTestsIsAProblem() throws IOException {
        assertThat(new TestReport(root).problems(List.of())).containsExactly("No test has run.");
    }

    @Test
    void listsTheTenSlowestClassesByTheirTimeSummedOverAllReports() throws IOException {
        for (int seconds = 1; seconds <= 12; seconds++) {
            report("", "a.Test" + seconds, seconds, PASSING);
        }
        report("(system)", "a.Test1", 20, PASSING);

        assertThat(new TestReport(root).slowest()).hasSize(10).startsWith("   21.0 s  a.Test1", "   12.0 s  a.Test12");
    }
}
