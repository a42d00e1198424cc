package io.assent.benchmarks.report;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The results of one stage in Markdown. They are printed as they arrive. */
public final class Report {

    private static final String HEADING = "### ";

    private final PrintStream out;
    private final PrintStream progress;
    private final List<String> paragraphs = new ArrayList<>();
    private final Map<String, String> images = new TreeMap<>();
    private final Table checks = new Table("Stage", "Measurement", "Target", "Measured", "Met");
    private boolean failed;
    private boolean failedRequests;

    /**
     * Creates a report.
     *
     * @param progress the stream for progress messages
     */
    public Report(PrintStream out, PrintStream progress) {
        this.out = out;
        this.progress = progress;
    }

    /** Prints a progress message, which is not part of the report. */
    public void progress(String sentence) {
        progress.println("... " + sentence);
        progress.flush();
    }

    /** Adds a section with its content. */
    public void section(String title, Object... content) {
        paragraph(HEADING + title);
        for (Object paragraph : content) {
            paragraph(paragraph.toString());
        }
    }

    /** Adds a paragraph to the section that was added last. */
    public void paragraph(String text) {
        paragraphs.add(text);
        print(text);
    }

    /** Adds an SVG image, which is written to a file next to the report. */
    public void image(String fileName, String description, String svg) {
        images.put(fileName, svg);
        paragraph("![" + description + "](" + fileName + ")");
    }

    /** Adds a paragraph about requests that failed unexpectedly. */
    public void failedRequests(String sentence) {
        failedRequests = true;
        paragraph(sentence);
    }

    /** Returns whether a request or a required check has failed, so that the logs of the processes should be kept. */
    public boolean needsLogs() {
        return failedRequests || hasFailed();
    }

    /** Records the measurement for one of the project's targets. */
    public void target(Target target, double measured) {
        target(target.stage(), target.title(), target.limit(), measured);
    }

    /** Records a measurement that should stay within a limit. Exceeding it does not fail the run. */
    public void target(String stage, String what, Limit limit, double measured) {
        checks.row(stage, what, limit, limit.format(measured), verdict(limit.isMetBy(measured)));
    }

    /** Records a count that must be zero on any machine. Any other value fails the run. */
    public void requireZero(String stage, String what, long count) {
        checks.row(stage, what, "0", count, verdict(count == 0));
        failed |= count != 0;
    }

    private static String verdict(boolean met) {
        return met ? "Yes" : "**No**";
    }

    /** Returns whether a required check has failed. */
    public boolean hasFailed() {
        return failed;
    }

    /** Prints the table of targets and required checks, unless it is empty. */
    public void printTargets() {
        if (!checks.isEmpty()) {
            print(checks.toString());
        }
    }

    private void print(String paragraph) {
        out.println();
        out.println(paragraph);
        out.flush();
    }

    /** Returns the text for a document. A single section has no heading, because the document provides one. */
    String body() {
        boolean single =
                paragraphs.stream().filter(text -> text.startsWith(HEADING)).count() == 1;
        return String.join(
                "\n\n",
                paragraphs.stream()
                        .filter(text -> !single || !text.startsWith(HEADING))
                        .toList());
    }

    void writeImagesNextTo(Path file) throws IOException {
        for (Map.Entry<String, String> image : images.entrySet()) {
            Files.writeString(file.resolveSibling(image.getKey()), image.getValue());
        }
    }

    /** Replaces the content of a file with the reports, and writes their images next to it. */
    public static void writeAll(List<Report> reports, Path file) throws IOException {
        Path parent = file.toAbsolutePath().getParent();
        if (parent != null) {
            Files.createDirectories(parent);
        }
        List<String> all = new ArrayList<>();
        for (Report report : reports) {
            all.addAll(report.paragraphs);
            if (!report.checks.isEmpty()) {
                all.add(report.checks.toString());
            }
            report.writeImagesNextTo(file);
        }
        Files.writeString(file, String.join("\n\n", all) + "\n");
    }
}
