package io.assent.participant.internal.jdbc;

import io.assent.participant.internal.jdbc.sql.JdbcCall;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import java.lang.reflect.Method;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Changes the isolation level of a database transaction that has already begun. No engine allows that, so the
 * transaction is rolled back and begun again, and the SDK's own statements are repeated. This is possible only until
 * the application first uses the transaction.
 *
 * <p>Each connection of the SDK has an instance, which it returns from {@code unwrap}. One thread uses it at a time.
 */
public final class IsolationControl {

    /**
     * The methods of a connection that count as a use of the transaction, because a restart could undo their effect.
     */
    private static final Set<String> USES = Set.of(
            "createStatement", "prepareStatement", "prepareCall", "setSavepoint", "setSchema", "setCatalog", "unwrap");

    /** Rolls a transaction back and begins it again. */
    @FunctionalInterface
    public interface Restart {

        /** Restarts at a level of {@link java.sql.Connection}. */
        void at(int level) throws SQLException;
    }

    /**
     * Restarts the current transaction. It is null if the application has used the transaction or a change has failed.
     */
    private @Nullable Restart restart;

    private boolean declared;
    private @Nullable Exception failure;

    /**
     * Starts over for a new transaction.
     *
     * @param declared whether the application has chosen the transaction's level
     */
    public void begin(Restart restart, boolean declared) {
        this.restart = restart;
        this.declared = declared;
        this.failure = null;
    }

    /** Returns whether the level can still change, which ends when the application first uses the transaction. */
    public boolean canChange() {
        return restart != null;
    }

    /** Keeps the transaction at its current level until it ends. */
    public void markUsed() {
        restart = null;
    }

    /** Returns whether the application has chosen the current level. */
    boolean isDeclared() {
        return declared;
    }

    /** Returns whether a call of this connection method uses the transaction. */
    public static boolean isUse(Method method) {
        return USES.contains(method.getName());
    }

    /** Returns a view of the metadata that notices when the application reaches the driver's connection through it. */
    public DatabaseMetaData observe(DatabaseMetaData metadata) {
        if (!canChange()) {
            return metadata;
        }
        return JdbcProxies.of(DatabaseMetaData.class, metadata, (self, method, args) -> {
            if (method.getName().equals("getConnection") || method.getName().equals("unwrap")) {
                markUsed();
            }
            return JdbcProxies.forward(metadata, method, args);
        });
    }

    /** Runs statements that do not count as a use of the transaction, and repeats them after each restart. */
    public void runRepeatably(JdbcCall statements) throws SQLException {
        Restart earlier = restart; // Read first, because the statements may cause a call of markUsed.
        statements.run();
        if (earlier != null) {
            restart = level -> {
                earlier.at(level);
                statements.run();
            };
        }
    }

    /** Changes the level, and returns false if it is too late for that. */
    public boolean changeTo(int level) throws SQLException {
        Restart available = restart;
        if (available == null) {
            return false;
        }
        restart = null; // No further change is possible unless this one succeeds.
        try {
            available.at(level);
        } catch (SQLException | RuntimeException e) {
            failure = e;
            throw e;
        }
        // The transaction is still unused, so its level can change again.
        begin(available, /* declared= */ true);
        return true;
    }

    /** Returns the failure of a change, after which the transaction may lack the SDK's own statements, or null. */
    public @Nullable Exception failure() {
        return failure;
    }
}
