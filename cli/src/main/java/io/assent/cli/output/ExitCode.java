package io.assent.cli.output;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** The exit codes of the tool. Scripts depend on their numbers. */
public enum ExitCode {
    OK(0, "The command succeeded."),
    FAILED(
            1,
            "A local file could not be written, a response or a database was unusable, dev could not run its"
                    + " servers, the program of a pause failed, or an unexpected error occurred."),
    USAGE(2, "An argument or a credential file is invalid."),
    DEGRADED(
            3,
            "The result is printed, but the cluster is unhealthy, a plan has an obstacle, a changed saga has a"
                    + " failed step, or a list, transaction or backup may be incomplete."),
    UNAVAILABLE(
            4,
            "No node or no leader served the request, or TLS failed. A change may still have taken effect, and"
                    + " is safe to repeat."),
    DENIED(5, "The credentials are missing or wrong, or lack the role."),
    REJECTED(
            6,
            "The change is unsafe or was overridden, the node, transaction or saga is unknown or expired, the"
                    + " transaction is already decided, a pause was refused or ended too early, or the release lacks the route."),
    PENDING(
            7,
            "The change was not complete at the timeout, an abort has no outcome yet, a saga has unfinished callbacks,"
                    + " or a resolution or settlement awaits a second operator."),
    INVALID_BACKUP(
            8, "A file is damaged or missing, the groups do not fit together, or an archive does not reach a mark."),
    LOST(9, "The result is printed, and the database lacks a commit or a compensation."),
    PREPARED(10, "The result is printed, and a listed branch is still prepared or its completion is unconfirmed.");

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
