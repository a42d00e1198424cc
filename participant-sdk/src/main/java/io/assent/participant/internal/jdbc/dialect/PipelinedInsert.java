package io.assent.participant.internal.jdbc.dialect;

import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Implemented by a dialect whose driver can send an INSERT and a query in one round trip. Above READ COMMITTED, the
 * INSERT takes the transaction's snapshot.
 */
public interface PipelinedInsert {

    /**
     * Executes an INSERT like {@link Dialect#insert}, and then a query. The query is a separate statement, so it sees
     * what it would see if it were sent after the INSERT had finished.
     *
     * @param insert an {@code INSERT ... SELECT} of one row, to which clauses can be appended
     * @param rollBack whether to roll the transaction back afterwards, so that the next statement begins a new one
     * @return whether the query found a row
     */
    boolean insertAndFind(
            Connection connection, Duration lockTimeout, Sql.Bound insert, Sql.Bound query, boolean rollBack)
            throws SQLException;
}
