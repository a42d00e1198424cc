package io.assent.benchmarks.report;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** A Markdown report that is printed as results arrive and written to a file at the end. */
public final class Report {

    /** The sections of a document that results can replace. Each is delimited by a begin and an end marker. */
    public enum Marks {
        /** The results of the default stages. */
        FIGURES("figures"),
        /** The protocol comparison. */
        PROTOCOLS("protocols"),
        /** The scalability results. */
        GROWTH("growth"),
        /** Transfers between real databases. */
        DATABASES("databases"),
        /** The comparison with other coordinators. */
        PEERS("peers"),
        /** A full store. */
        RETENTION("retention"),
        /** Planned changes of the cluster. */
        SCALING("scaling");

        private final String name;

        Marks(String name) {
            this.name = name;
        }

        private String begin() {
            return "<!-- " + name + ": begin -->";
        }

        private String end() {
            return "<!-- " + name + ": end -->";
        }
    }

    private final PrintStream out;
    private final PrintStream progress;
    private final StringBuilder text = new StringBuilder();
    private final Table targets = new Table("target", "what", "wanted", "measured", "met");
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
    public void section(String title, Object... paragraphs) {
        add("### " + title);
        for (Object paragraph : paragraphs) {
            add(paragraph.toString());
        }
    }

    /** Adds a paragraph to the section that was added last. */
    public void paragraph(String sentence) {
        add(sentence);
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

    /**
     * Records a measurement that has a target.
     *
     * @param number the ID of the target
     */
    public void target(String number, String what, Limit limit, double measured) {
        targets.row(
                number, what, limit, Table.number(measured) + limit.unit(), limit.isMetBy(measured) ? "yes" : "**no**");
    }

    /**
     * Records a count that must be zero on any machine. Any other value fails the run.
     *
     * @param number the ID of the target
     */
    public void requireZero(String number, String what, long count) {
        targets.row(number, what, "0", count, count == 0 ? "yes" : "**no**");
        failed |= count != 0;
    }

    /** Returns whether a required check has failed. */
    public boolean hasFailed() {
        return failed;
    }

    /** Adds the table of targets, unless it is empty. */
    public void targets() {
        if (!targets.isEmpty()) {
            section("Against the targets", targets);
        }
    }

    private void add(String paragraph) {
        text.append('\n').append(paragraph).append('\n');
        out.println();
        out.println(paragraph);
        out.flush();
    }

    /** Writes the report to a file, replacing its content. */
    public void writeTo(Path file) throws IOException {
        Path parent = file.toAbsolutePath().getParent();
        if (parent != null) {
            Files.createDirectories(parent);
        }
        Files.writeString(file, text.toString().stripLeading());
    }

    /**
     * Replaces the text between the markers in a document with the report.
     *
     * @throws IllegalArgumentException if the markers are missing
     */
    public void writeInto(Path document, Marks marks) throws IOException {
        Files.writeString(document, replaced(Files.readString(document), marks, text.toString()));
    }

    static String replaced(String document, Marks marks, String figures) {
        int begin = document.indexOf(marks.begin());
        int end = document.indexOf(marks.end());
        if (begin < 0 || end < begin) {
            throw new IllegalArgumentException(
                    "The document must contain the markers" + marks.begin() + " and " + marks.end());
        }
        return document.substring(0, begin + marks.begin().length()) + "\n" + figures + "\n" + document.substring(end);
    }
}
