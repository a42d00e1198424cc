package io.assent.participant.internal.jdbc.dialect.h2;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Lists the statements that H2 runs without committing the current transaction. H2 commits before most other
 * statements, even in a branch, so an unknown statement counts as one that commits. The lists follow the
 * {@code isTransactional} methods of the commands in H2 2.4.
 */
final class H2Statements {

    private static final Set<String> TRANSACTIONAL =
            Set.of(("SELECT WITH VALUES TABLE SHOW HELP EXPLAIN CALL EXEC INSERT UPDATE DELETE MERGE REPLACE"
                            + " SAVEPOINT RELEASE ROLLBACK USE CHECKPOINT BACKUP")
                    .split(" "));

    /** The tokens after {@code SET}. The last line is for the compatibility modes. */
    private static final Set<String> TRANSACTIONAL_SETTINGS = Set.of(
            ("@ SCHEMA SCHEMA_SEARCH_PATH CATALOG TIME QUERY_TIMEOUT LOCK_TIMEOUT THROTTLE RETENTION_TIME NON_KEYWORDS"
                            + " LAZY_QUERY_EXECUTION VARIABLE_BINARY TRUNCATE_LARGE_LENGTH TRACE_LEVEL_FILE"
                            + " TRACE_LEVEL_SYSTEM_OUT"
                            + " SEARCH_PATH STATEMENT_TIMEOUT CLIENT_ENCODING CLIENT_MIN_MESSAGES DATESTYLE NAMES")
                    .split(" "));

    /** The look-behind distinguishes the option from a table of the same name. */
    private static final Pattern TRANSACTIONAL_TABLE = Pattern.compile(
            "CREATE (CACHED |MEMORY )?(LOCAL |GLOBAL )?TEMP(ORARY)? TABLE .+(?<! EXISTS| FROM| JOIN|\\.)"
                    + " TRANSACTIONAL( AS .+)?");

    private H2Statements() {}

    /** Returns whether H2 may commit when it runs this element of {@code SqlText.statements}. */
    static boolean mayCommit(List<String> statement) {
        return switch (statement.getFirst()) {
            case "SET" -> statement.size() < 2 || !TRANSACTIONAL_SETTINGS.contains(statement.get(1));
            case "CREATE" ->
                !TRANSACTIONAL_TABLE.matcher(String.join(" ", statement)).matches();
            default -> !TRANSACTIONAL.contains(statement.getFirst());
        };
    }
}
