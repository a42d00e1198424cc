package io.assent.benchmarks.report;

import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;

/** An SVG chart of median latency, on a logarithmic axis, against throughput. It follows the reader's color scheme. */
public final class LatencyChart {

    private static final int LEFT = 70;
    private static final int RIGHT = 680;
    private static final int TOP = 50;
    private static final int BOTTOM = 340;
    private static final int LEGEND_SPACING = 200;

    /** The marker of each series, relative to its point, so that color is not the only difference. */
    private static final List<String> MARKERS =
            List.of("m-4.5 0a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0-9 0z", "m-4-4h8v8h-8z", "m0-5.5l5.5 10h-11z");

    private static final String HEAD = """
            <svg xmlns="http://www.w3.org/2000/svg" width="720" height="400" viewBox="0 0 720 400" role="img">
            <title>Median latency against throughput</title>
            <style>
            svg { font: 13px sans-serif; color: #1f2328 }
            rect { fill: #fff }
            text, path { fill: currentColor }
            line { stroke: #d8dee4 }
            polyline { fill: none; stroke: currentColor; stroke-width: 2 }
            .s0 { color: #0969da } .s1 { color: #1a7f37 } .s2 { color: #bc4c00 }
            @media (prefers-color-scheme: dark) {
              svg { color: #e6edf3 } rect { fill: #0d1117 } line { stroke: #30363d }
              .s0 { color: #58a6ff } .s1 { color: #56d364 } .s2 { color: #f0883e }
            }
            </style>
            <rect width="720" height="400"/>
            <text x="375" y="385" text-anchor="middle">Transactions per second (labels: concurrent callers)</text>
            <text transform="translate(20 195) rotate(-90)" text-anchor="middle">Median latency, ms</text>
            """;

    private final List<Series> series;
    private final double rateStep;
    private final double maxRate;
    private final int lowestExponent;
    private final int highestExponent;

    /** The throughput and latency with one number of callers. */
    public record Point(int callers, double rate, double millis) {}

    /** A line of the chart. Points without a commit are omitted, because they have no latency. */
    public record Series(String name, List<Point> points) {

        public Series {
            points = points.stream()
                    .filter(point -> point.rate() > 0 && point.millis() > 0)
                    .toList();
        }
    }

    /** Creates a chart of up to three series, with axes that fit their points. */
    public LatencyChart(List<Series> series) {
        this.series = List.copyOf(series);
        List<Point> points =
                series.stream().flatMap(each -> each.points().stream()).toList();
        double fastest =
                Math.max(10, points.stream().mapToDouble(Point::rate).max().orElse(0));
        double magnitude = Math.pow(10, Math.floor(Math.log10(fastest)));
        rateStep = DoubleStream.of(0.2, 0.5, 1, 2)
                .map(factor -> factor * magnitude)
                .filter(step -> fastest / step <= 8)
                .findFirst()
                .orElseThrow();
        maxRate = Math.ceil(fastest / rateStep) * rateStep;
        DoubleSummaryStatistics exponents =
                points.stream().mapToDouble(point -> Math.log10(point.millis())).summaryStatistics();
        lowestExponent = (int) Math.floor(Math.min(0, exponents.getMin()));
        highestExponent = (int) Math.ceil(Math.max(1, exponents.getMax()));
    }

    /** Returns the SVG document. */
    public String toSvg() {
        StringBuilder svg = new StringBuilder(HEAD);
        drawGrid(svg);
        List<Point> labelled = new ArrayList<>();
        for (int i = 0; i < series.size(); i++) {
            drawSeries(svg, i, labelled);
        }
        return svg.append("</svg>\n").toString();
    }

    private void drawGrid(StringBuilder svg) {
        for (int i = 0; i <= Math.round(maxRate / rateStep); i++) {
            long x = x(i * rateStep);
            svg.append(line(x, TOP, x, BOTTOM))
                    .append(text(x, BOTTOM + 20, "middle", String.format(Locale.ROOT, "%,.0f", i * rateStep)));
        }
        for (int exponent = lowestExponent; exponent <= highestExponent; exponent++) {
            double millis = Math.pow(10, exponent);
            String label = String.format(Locale.ROOT, "%,." + Math.max(0, -exponent) + "f", millis);
            svg.append(line(LEFT, y(millis), RIGHT, y(millis))).append(text(LEFT - 8, y(millis) + 4, "end", label));
        }
    }

    private void drawSeries(StringBuilder svg, int index, List<Point> labelled) {
        List<Point> points = series.get(index).points();
        long legend = LEFT + 6 + (long) index * LEGEND_SPACING;
        svg.append("<g class=\"s" + index + "\">\n")
                .append(marker(index, legend, 24))
                .append(text(legend + 12, 28, "start", series.get(index).name()))
                .append(points.stream()
                        .map(point -> x(point.rate()) + "," + y(point.millis()))
                        .collect(Collectors.joining(" ", "<polyline points=\"", "\"/>\n")));
        for (Point point : points) {
            svg.append(marker(index, x(point.rate()), y(point.millis())));
            if (labelled.stream().noneMatch(other -> overlap(point, other))) {
                labelled.add(point);
                svg.append(text(x(point.rate()) + 7, y(point.millis()) + 16, "start", "" + point.callers()));
            }
        }
        svg.append("</g>\n");
    }

    private boolean overlap(Point one, Point other) {
        return Math.abs(x(one.rate()) - x(other.rate())) < 24 && Math.abs(y(one.millis()) - y(other.millis())) < 12;
    }

    private long x(double rate) {
        return Math.round(LEFT + (RIGHT - LEFT) * rate / maxRate);
    }

    private long y(double millis) {
        return Math.round(
                BOTTOM - (BOTTOM - TOP) * (Math.log10(millis) - lowestExponent) / (highestExponent - lowestExponent));
    }

    private static String marker(int index, long x, long y) {
        return "<path d=\"M" + x + " " + y + MARKERS.get(index) + "\"/>\n";
    }

    private static String line(long x1, long y1, long x2, long y2) {
        return "<line x1=\"" + x1 + "\" y1=\"" + y1 + "\" x2=\"" + x2 + "\" y2=\"" + y2 + "\"/>\n";
    }

    private static String text(long x, long y, String anchor, String content) {
        return "<text x=\"" + x + "\" y=\"" + y + "\" text-anchor=\"" + anchor + "\">" + content + "</text>\n";
    }
}
