package io.assent.participant.internal.jdbc.connection;

import io.assent.participant.internal.jdbc.pool.BranchSavepoint;
import java.lang.reflect.Method;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Notices a rollback to a savepoint that precedes work which the rollback cannot undo. */
final class SavepointSeal {

    private int latest;
    private int sealed;
    private String reason = "";

    /** Seals the savepoints that have been set so far. */
    void apply(String cause) {
        sealed = latest;
        reason = cause;
    }

    /** Observes a call of the connection, and returns the reason if it has rolled back to a sealed savepoint. */
    Optional<String> check(Method method, Object @Nullable [] args, @Nullable Object result) {
        if (result instanceof BranchSavepoint created) {
            latest = created.number();
        }
        boolean broken = args != null
                && args[0] instanceof BranchSavepoint target
                && target.number() <= sealed
                && method.getName().equals("rollback");
        return broken ? Optional.of(reason) : Optional.empty();
    }
}
