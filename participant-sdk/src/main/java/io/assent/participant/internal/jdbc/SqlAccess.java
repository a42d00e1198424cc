package io.assent.participant.internal.jdbc;

import io.assent.participant.facts.Dialect;
import java.sql.Connection;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Gives a feature with tables of its own access to a participant's database.
 *
 * @param tablePrefix precedes the name of each table
 * @param transactions runs independent transactions on the application's pool
 * @param current returns the connection of the thread's Spring transaction, if that belongs to this database
 */
public record SqlAccess(
        Dialect dialect, String tablePrefix, LocalTransactions transactions, Supplier<Optional<Connection>> current) {}
