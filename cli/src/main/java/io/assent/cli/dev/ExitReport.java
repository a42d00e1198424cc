package io.assent.cli.dev;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Explains from its log why a server has exited. */
final class ExitReport {

    /** The report with which Spring Boot ends a failed startup. */
    private static final Pattern ANALYSIS = Pattern.compile(
            "APPLICATION FAILED TO START\\s+\\*+\\s+Description:\\s+(.*?)(?:\\s+Action:\\s+(.*?))?\\s*(?:\\R\\d{4}-\\d\\d-\\d\\dT|\\z)",
            Pattern.DOTALL);

    private ExitReport() {}

    /** Returns the cause and the remedy, as far as the log has them. */
    static String explain(String log, int status) {
        Matcher analysis = ANALYSIS.matcher(log);
        if (analysis.find()) {
            String action = analysis.group(2) == null ? "" : " " + analysis.group(2);
            String cause = analysis.group(1).endsWith(".") ? analysis.group(1) : analysis.group(1) + ".";
            return (cause + action).replaceAll("\\s+", " ") + hintFor(action);
        }
        List<String> causes =
                log.lines().filter(line -> line.startsWith("Caused by: ")).toList();
        boolean failedToStart = log.contains("Application run failed") && !causes.isEmpty();
        return "Its exit status is " + status + "." + (failedToStart ? " " + causes.getLast() : "");
    }

    private static String hintFor(String action) {
        if (action.contains("assent.participant.id")) {
            return " To set the participant ID, write ID=URL.";
        }
        return action.contains("spring.datasource.") ? " The database URL sets the spring.datasource properties." : "";
    }
}
