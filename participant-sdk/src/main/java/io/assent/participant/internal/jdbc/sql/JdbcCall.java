package io.assent.participant.internal.jdbc.sql;

import java.sql.SQLException;

/** Work on a connection that has no result. */
@FunctionalInterface
public interface JdbcCall {
    void run() throws SQLException;
}
