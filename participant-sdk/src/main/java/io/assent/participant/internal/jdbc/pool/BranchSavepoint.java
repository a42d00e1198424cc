package io.assent.participant.internal.jdbc.pool;

import java.sql.SQLException;
import java.sql.Savepoint;
import org.jspecify.annotations.Nullable;

/**
 * A savepoint in a branch, managed with SQL statements.
 *
 * @param number the savepoint's sequence number within its session
 * @param identifier the savepoint's name in the database
 * @param name the name that the application gave it, or null
 */
public record BranchSavepoint(
        int number, String identifier, @Nullable String name) implements Savepoint {

    /**
     * Casts a savepoint that was created in a branch.
     *
     * @throws SQLException if it is another kind of savepoint
     */
    static BranchSavepoint of(@Nullable Object savepoint) throws SQLException {
        if (savepoint instanceof BranchSavepoint ours) {
            return ours;
        }
        throw new SQLException("This savepoint was not set in the branch: " + savepoint);
    }

    @Override
    public int getSavepointId() throws SQLException {
        if (name != null) {
            throw new SQLException("A named savepoint has no ID: " + name);
        }
        return number;
    }

    @Override
    public String getSavepointName() throws SQLException {
        if (name == null) {
            throw new SQLException("The savepoint has no name");
        }
        return name;
    }
}
