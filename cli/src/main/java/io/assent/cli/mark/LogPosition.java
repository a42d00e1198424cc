package io.assent.cli.mark;

import java.util.Comparator;
import java.util.regex.Pattern;

/**
 * A position in the binary log of a MariaDB or MySQL server.
 *
 * @param file the name of a file without its directory, such as {@code binlog.000007}
 */
public record LogPosition(String file, long offset) {

    /** Matches a file and an offset as the engines print them, in two groups. */
    public static final Pattern TEXT = Pattern.compile("([^\\s/]+\\.\\d{6,10})\\s+(\\d{1,18})(?!\\S)");

    /** The order of the positions in one log. */
    public static final Comparator<LogPosition> ORDER =
            Comparator.comparingLong(LogPosition::number).thenComparingLong(LogPosition::offset);

    public LogPosition {
        if (!file.matches("[^/]+\\.\\d{6,10}")) {
            throw new IllegalArgumentException(file + " is not the name of a binary log");
        }
    }

    /** Returns the file's number in the log. */
    public long number() {
        return Long.parseLong(file.substring(file.lastIndexOf('.') + 1));
    }

    /** Returns the name of the file with a number in the same log. */
    public String fileWith(long number) {
        String digits = Long.toString(number);
        return file.substring(0, file.lastIndexOf('.') + 1) + "0".repeat(Math.max(0, 6 - digits.length())) + digits;
    }

    @Override
    public String toString() {
        return file + ":" + offset;
    }
}
