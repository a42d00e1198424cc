package io.assent.participant.internal.xa.connection;

import io.assent.participant.internal.jdbc.pool.BranchSavepoint;
import io.assent.participant.internal.jdbc.sql.SqlText;
import java.util.HashSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Notices a rollback to a savepoint that was set before work which the rollback cannot undo, such as a call that has
 * changed data in another service. The transaction would otherwise commit that work, although the application has
 * rolled back.
 *
 * <p>Such work <em>seals</em> all savepoints that exist at that time. Savepoints of the JDBC API are identified by
 * their ascending numbers, and those of SQL statements by their names. This class is thread-safe, because another
 * thread can do the work that seals them.
 */
final class SavepointSeal {

    private static final Set<String> COMMANDS = Set.of("SAVEPOINT", "ROLLBACK");

    /** Matches {@code RELEASE SAVEPOINT name}, {@code ROLLBACK TO name} and {@code SAVEPOINT name}. */
    private static final Pattern STATEMENT = Pattern.compile("(?i)\\b(?:(?<release>release\\s+savepoint)"
            + "|(?<rollback>rollback\\s+(?:work\\s+|transaction\\s+)?to(?:\\s+savepoint)?)|savepoint)"
            + "\\s+[\"`]?(?<name>[^\\s;\"`]+)");

    private int latestNumber;
    private int sealedUpTo;

    /** The explanation of the last seal, or null while nothing is sealed. */
    private @Nullable String reason;

    /**
     * The savepoints that SQL statements have set since the last seal. Any other name counts as sealed, so no names
     * need to be recorded before the first seal.
     */
    private final Set<String> unsealedNames = new HashSet<>();

    /** Seals the savepoints that have been set so far. */
    synchronized void sealAll(String cause) {
        sealedUpTo = latestNumber;
        reason = cause;
        unsealedNames.clear();
    }

    synchronized void record(BranchSavepoint created) {
        latestNumber = created.number();
    }

    /** Returns the reason if the savepoint is sealed. */
    synchronized Optional<String> checkRollbackTo(BranchSavepoint target) {
        return target.number() <= sealedUpTo ? Optional.ofNullable(reason) : Optional.empty();
    }

    /** Records the savepoints that the SQL sets, and returns the reason if it rolls back to a sealed one. */
    synchronized Optional<String> check(SqlText sql) {
        if (reason == null || sql.statements().stream().noneMatch(words -> COMMANDS.contains(words.getFirst()))) {
            return Optional.empty();
        }
        Matcher statement = STATEMENT.matcher(sql.text());
        while (statement.find()) {
            String name = statement.group("name").toUpperCase(Locale.ROOT);
            if (statement.group("release") != null) {
                unsealedNames.remove(name);
            } else if (statement.group("rollback") != null) {
                if (!unsealedNames.contains(name)) {
                    return Optional.of(reason);
                }
            } else {
                unsealedNames.add(name);
            }
        }
        return Optional.empty();
    }
}
