package io.assent.benchmarks.process;

import java.util.Map;
import java.util.TreeMap;

/** Prometheus samples by series. */
public final class Metrics {

    private final Map<String, Double> series;

    private Metrics(Map<String, Double> series) {
        this.series = series;
    }

    /** Parses the Prometheus text format and skips lines that are not samples. */
    public static Metrics parse(String page) {
        Map<String, Double> series = new TreeMap<>();
        for (String line : page.lines().toList()) {
            int end = line.lastIndexOf(' ');
            if (!line.startsWith("#") && end > 0) {
                series.put(line.substring(0, end), number(line.substring(end + 1)));
            }
        }
        return new Metrics(series);
    }

    private static double number(String text) {
        try {
            return Double.parseDouble(text);
        } catch (NumberFormatException e) {
            return Double.NaN;
        }
    }

    /** Returns the sum over all series of a metric. */
    public double sum(String metric) {
        return series.entrySet().stream()
                .filter(entry -> entry.getKey().equals(metric) || entry.getKey().startsWith(metric + "{"))
                .mapToDouble(Map.Entry::getValue)
                .sum();
    }
}
