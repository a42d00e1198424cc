package io.assent.participant.internal.jdbc;

/**
 * What SQL does to the database, as far as its text tells: a function or a view that changes something looks as if it
 * read. Where the text leaves room, it is taken for a change.
 */
enum SqlEffect {
    /** It changes nothing. */
    READS,
    /** It changes no row and locks none: it takes numbers from a sequence, or sets up the session. */
    TOUCHES_NO_ROW,
    /** It may change rows or tables, or hold locks. */
    CHANGES;

    /** Returns the effect of all statements in the text. */
    static SqlEffect of(String sql) {
        return SqlText.of(sql).effect();
    }

    /** Returns the stronger of the two effects. */
    SqlEffect max(SqlEffect other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
