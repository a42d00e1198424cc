package io.assent.benchmarks.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A Markdown document that has a pair of markers for the results of each stage, and may have a table of targets. */
public record Page(Path file) {

    /**
     * Verifies that the results of a stage can be written, so that a long run does not fail at its end.
     *
     * @throws IllegalArgumentException if the file cannot be read or lacks the markers
     */
    public void requireMarkers(String stage) {
        try {
            var unused = replace(Files.readString(file), stage, "");
        } catch (IOException e) {
            throw new IllegalArgumentException("Cannot read " + file + ". Pass an existing document to --write.", e);
        }
    }

    /** Replaces the text between the stage's markers and the rows of its targets, and writes its images. */
    public void update(String stage, Report report) throws IOException {
        String text = replace(Files.readString(file), stage, report.body());
        for (Map.Entry<Target, Double> measured : report.targets().entrySet()) {
            Target target = measured.getKey();
            Limit limit = target.limit();
            String row = Table.line(List.of(
                    target.title(),
                    limit.toString(),
                    limit.format(measured.getValue()),
                    Report.verdict(limit.isMetBy(measured.getValue()))));
            text = text.replaceFirst(
                    "(?m)^" + Pattern.quote("| " + target.title() + " |") + ".*$", Matcher.quoteReplacement(row));
        }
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
