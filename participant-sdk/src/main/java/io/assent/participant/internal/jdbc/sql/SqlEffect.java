package io.assent.participant.internal.jdbc.sql;

/**
 * The effect of SQL on the database, as far as its text shows.
 *
 * <p>A function or view that modifies data is classified as a read. Ambiguous text is classified as a change.
 */
public enum SqlEffect {
    /** Changes nothing. */
    READS,
    /** Neither changes nor locks rows, but may advance a sequence or configure the session. */
    TOUCHES_NO_ROW,
    /** May change rows or tables, or hold locks. */
    CHANGES;

    /** Returns the effect of all statements in the text. */
    public static SqlEffect of(String sql) {
        return SqlText.of(sql).effect();
    }

    SqlEffect max(SqlEffect other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
