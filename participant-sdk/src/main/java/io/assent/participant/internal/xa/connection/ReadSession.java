package io.assent.participant.internal.xa.connection;

import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.advice.ThrowingCall;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.sql.InterceptedStatement.Call;
import io.assent.participant.internal.jdbc.sql.SqlEffect;
import io.assent.participant.internal.jdbc.sql.SqlText;
import io.assent.participant.internal.xa.branch.BranchRead;
import java.sql.SQLException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A series of queries on a branch's connection outside a unit of work. The application receives a single
 * {@link BranchConnection} handle, and closing that handle ends the session.
 */
final class ReadSession extends BranchSession {

    private final BranchRead read;
    private final Function<String, WorkOutsideBranchException> changeError;

    /**
     * Creates a session that ends with the read.
     *
     * @param changeError creates the exception for SQL that would change data
     */
    ReadSession(BranchRead read, DatabaseTraits traits, Function<String, WorkOutsideBranchException> changeError) {
        super(read::connection, traits);
        this.read = read;
        this.changeError = changeError;
        read.onClose(this::end);
    }

    @Override
    void released(BranchConnection handle) {
        read.close();
    }

    @Override
    void abandon() {
        read.close();
    }

    @Override
    void check(Call call, SqlText sql) throws SQLException {
        if (sql.effect() == SqlEffect.CHANGES || call.isUpdatable()) {
            throw changeError.apply(sql.text());
        }
        super.check(call, sql);
    }

    @Override
    @Nullable
    Object exclusively(ThrowingCall call) throws Throwable {
        return read.run(call, this::cancelAtDeadline);
    }

    /** Returns false, because a read cannot change the isolation level of its branch. */
    @Override
    boolean raiseIsolation(int level) {
        return false;
    }

    @Override
    void restoreSettings() throws SQLException {
        // Once the branch has given up its connection, that connection may already serve another branch.
        if (read.isOpen()) {
            tenant().settings().restore();
        }
    }
}
