package io.assent.cli.output;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** The exit codes of the tool. Scripts depend on their numbers. */
public enum ExitCode {
    OK(0, "The command succeeded."),
    FAILED(1, "A local file could not be written, dev could not run its servers, or an unexpected error occurred."),
    USAGE(2, "An argument or a credential file is invalid."),
    DEGRADED(3, "The cluster is unhealthy, a saga has a failed step, or the result may be incomplete."),
    UNAVAILABLE(4, "No coordinator or no leader could serve the request."),
    DENIED(5, "The credentials are missing or wrong, or lack the role."),
    REJECTED(6, "The cluster rejects the request, or its release does not support it."),
    PENDING(7, "The operation is not complete yet."),
    INVALID_BACKUP(8, "The backup is damaged or incomplete.");

    private final int code;
    private final String meaning;

    ExitCode(int code, String meaning) {
        this.code = code;
        this.meaning = meaning;
    }

    public int code() {
        return code;
    }

    /** Returns the meaning of each code, for the usage message. */
    public static Map<String, String> meanings() {
        Map<String, String> meanings = new LinkedHashMap<>();
        Stream.of(values()).forEach(value -> meanings.put(Integer.toString(value.code), value.meaning));
        return meanings;
    }
}
