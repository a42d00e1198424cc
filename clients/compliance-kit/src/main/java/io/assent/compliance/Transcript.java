package io.assent.compliance;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Records the exchange of one scenario. A repeated line is counted, so that retries do not hide the other lines. */
final class Transcript {

    private static final int MAX_LINES = 60;
    private static final int MAX_LINE_LENGTH = 400;

    private final Map<String, Integer> counts = new LinkedHashMap<>();

    synchronized void add(String text) {
        String line = text.replaceAll("\\p{Cntrl}+", " ").strip();
        if (line.length() > MAX_LINE_LENGTH) {
            line = line.substring(0, MAX_LINE_LENGTH) + "...";
        }
        counts.merge(counts.size() < MAX_LINES || counts.containsKey(line) ? line : "line omitted", 1, Integer::sum);
    }

    synchronized List<String> lines() {
        return counts.entrySet().stream()
                .map(line -> line.getKey() + (line.getValue() > 1 ? " (" + line.getValue() + " times)" : ""))
                .toList();
    }
}
