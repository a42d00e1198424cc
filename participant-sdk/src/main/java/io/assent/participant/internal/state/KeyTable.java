package io.assent.participant.internal.state;

import io.assent.protocol.TransactionId;
import java.sql.Connection;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The idempotency keys of the transactions that this service has initiated, as its main database stores them. The
 * methods throw {@link org.springframework.dao.DataAccessException} if the database fails.
 */
public interface KeyTable {

    /**
     * The row of one key.
     *
     * @param key the hash of the application's name and the idempotency key
     * @param operation the hash of the transaction's name and the fingerprint
     * @param result the stored result of the work, or null if there is none
     */
    record Row(
            String key,
            String operation,
            TransactionId transaction,
            @Nullable String result) {}

    /**
     * A row that has been found.
     *
     * @param provesCommit whether it was inserted inside its transaction's branch
     */
    record Found(Row row, boolean provesCommit) {}

    Optional<Found> find(String key);

    /**
     * Inserts the row, and returns false if its key is taken or locked.
     *
     * @param branch the connection of the transaction's branch, or null to commit the row at once
     */
    boolean insert(Row row, @Nullable Connection branch);

    /** Deletes the key's row if it still names the same transaction. */
    void delete(Row row);

    /** Returns whether the coordinators confirm that the transaction's retention has ended. */
    boolean hasExpired(TransactionId transaction);
}
