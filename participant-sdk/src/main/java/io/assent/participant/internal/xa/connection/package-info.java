/**
 * Internal: the interception of the application's data sources, and the connections that they return.
 *
 * <p>{@link DataSourcePostProcessor} puts a {@link WatchedDataSource} in front of each data source bean. For every {@code
 * getConnection}, that class asks for the thread's {@code WorkPosition}, and returns one of three connections:
 *
 * <ul>
 *   <li>In a unit of work, a {@code BranchConnection} of the unit's {@link UnitSession}.
 *   <li>Outside a unit, if the transaction has a branch here, a {@code BranchConnection} of a new {@code ReadSession}. It
 *       sees the branch's changes and rejects further ones.
 *   <li>Otherwise an {@code OutsideConnection} from the application's pool. During a distributed transaction, it rejects
 *       changes unless the application has declared them independent.
 * </ul>
 *
 * <p>A routing data source adds a {@code RoutedConnection} in front, through which {@code SpringRouter} or {@code
 * DynamicRouter} checks that each statement reaches the database that the application has selected.
 *
 * <p>Each statement has one wrapper, {@code InterceptedStatement}, which sees only the calls that submit SQL. In a branch,
 * those calls involve three objects, each of which lives longer than the one before:
 *
 * <ol>
 *   <li>{@code BranchConnection} lasts until the application closes it. It keeps {@code commit}, {@code rollback} and
 *       {@code close} from reaching the database.
 *   <li>{@link BranchSession} lasts for one unit or read. It checks the SQL, records errors in {@code SessionFailure}, and
 *       confines settings with {@code TenantSelection}.
 *   <li>{@code XaSession} is a physical connection of the SDK's own pool, and serves one branch after another.
 * </ol>
 */
@NullMarked
package io.assent.participant.internal.xa.connection;

import org.jspecify.annotations.NullMarked;
