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

    /** When the INSERT runs. */
    enum Timing {
        /** As the first statement of its transaction, so that no savepoint precedes it. */
        FIRST,
        /** In a transaction in which other statements may have preceded it. */
        NOT_FIRST,
        /** In a transaction that is rolled back at once, so that the next statement begins a new one. */
        TRIAL
    }

    /**
     * Executes an INSERT like {@link Dialect#insert}, and then a query. The query is a separate statement, so it sees
     * what it would see if it were sent after the INSERT had finished.
     *
     * @param insert an {@code INSERT ... SELECT} of one row, to which clauses can be appended
     * @return whether the query found a row
     */
    boolean insertAndFind(Connection connection, Duration lockTimeout, Sql.Bound insert, Sql.Bound query, Timing timing)
            throws SQLException;
}
