package io.assent.participant.internal.jdbc.dialect;

import io.assent.participant.internal.jdbc.sql.SqlText;
import java.sql.SQLException;

/**
 * Saves the session settings that a unit of work changes, and restores them at its end. The next unit of the same
 * branch may belong to another tenant, and the connection later serves other branches.
 */
public interface SessionSettings {

    /** Called before {@code setSchema} or {@code setCatalog}. */
    void saveSchema() throws SQLException;

    /** Called before each statement that is not {@linkplain SqlText#ordinary ordinary}. */
    void saveBefore(SqlText sql) throws SQLException;

    /** Returns whether a changed setting can affect which rows a statement reads or writes, unlike a timeout. */
    boolean hasSelectedTenant();

    /** Called where a local transaction that has changed data would commit. */
    default void beforeCommit() throws SQLException {}

    /** Restores what was saved. */
    void restore() throws SQLException;
}
