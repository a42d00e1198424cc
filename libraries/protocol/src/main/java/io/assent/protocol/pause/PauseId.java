package io.assent.protocol.pause;

import io.assent.protocol.state.Catalog;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies the pauses of one reader in all groups (C6), so that any node can end them.
 *
 * <p>A request can be retried, and a late copy can begin a second pause with the same key after the first has expired.
 * Each pause therefore has a random <i>ticket</i>, which its leader returns at the confirmation and again at the end
 * (C5). The ID holds their sum, which keeps it short for any number of groups.
 *
 * @param key the random number by which each leader finds the reader's pause
 * @param groups the number of paused groups, which are those from group 0 upwards
 * @param tickets the sum of the tickets
 */
public record PauseId(long key, int groups, long tickets) {

    private static final Pattern SYNTAX = Pattern.compile("([0-9a-f]{16})-([1-9][0-9]{0,3})-([0-9a-f]{16})");

    /** Returns the ID for the tickets of all groups. */
    public static PauseId of(long key, List<Long> tickets) {
        return new PauseId(
                key, tickets.size(), tickets.stream().mapToLong(Long::longValue).sum());
    }

    /** Parses the result of {@link #toString}, or returns empty if the text is malformed. */
    public static Optional<PauseId> parse(String text) {
        Matcher parts = SYNTAX.matcher(text);
        return parts.matches()
                ? Optional.of(new PauseId(
                        HexFormat.fromHexDigitsToLong(parts.group(1)),
                        Integer.parseInt(parts.group(2)),
                        HexFormat.fromHexDigitsToLong(parts.group(3))))
                : Optional.empty();
    }

    /** Returns the number of groups that a reader must pause to include each one that can begin transactions (E2). */
    public static int groupsToPause(Catalog catalog) {
        int groups = catalog.groups().size();
        while (groups > 1 && catalog.groups().get(groups - 1).founding()) {
            groups--;
        }
        return groups;
    }

    @Override
    public String toString() {
        return HexFormat.of().toHexDigits(key) + "-" + groups + "-"
                + HexFormat.of().toHexDigits(tickets);
    }
}
