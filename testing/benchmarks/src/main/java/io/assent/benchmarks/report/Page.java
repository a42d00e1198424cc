package io.assent.benchmarks.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A Markdown document that has a pair of markers for the results of each stage. */
public record Page(Path file) {

    /**
     * Verifies that the results of a stage can be written, so that a long run does not fail at its end.
     *
     * @throws IllegalArgumentException if the file cannot be read or lacks the markers
     */
    public void requireMarkers(String stage) {
        try {
            var _ = replace(Files.readString(file), stage, "");
        } catch (IOException e) {
            throw new IllegalArgumentException("Cannot read " + file + ". Pass an existing document to --write.", e);
        }
    }

    /** Replaces the text between the stage's markers, and writes its images. */
    public void update(String stage, Report report) throws IOException {
        String text = replace(Files.readString(file), stage, report.body());
        report.writeImagesNextTo(file);
        Files.writeString(file, text);
    }

    private String replace(String text, String stage, String results) {
        String beginMarker = "<!-- " + stage + ": begin -->";
        String endMarker = "<!-- " + stage + ": end -->";
        int begin = text.indexOf(beginMarker);
        int end = text.indexOf(endMarker);
        if (begin < 0 || end < begin) {
            throw new IllegalArgumentException(file + " must contain the markers " + beginMarker + " and " + endMarker);
        }
        return text.substring(0, begin) + beginMarker + "\n\n" + results + "\n\n" + text.substring(end);
    }
}
