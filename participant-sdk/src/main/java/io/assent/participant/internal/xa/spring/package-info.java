/**
 * Internal: runs the application's Spring transactions as units of work in a branch.
 *
 * <p>A {@code UnitOfWork} is an ordinary transaction of the application's own transaction manager, run on the branch's
 * connection. Spring begins, flushes and commits it as usual, but the connection ignores this <em>local commit</em>, and
 * the after-commit callbacks wait for the outcome. A branch consists of one or more units, which run one at a time.
 *
 * <p>This package runs no SQL. The package {@code branch} owns the life cycle of a branch, and {@code connection}
 * implements the {@link BranchAccess} through which a unit uses the database.
 *
 * <h2>The layers</h2>
 *
 * <p>Each class depends only on those below it:
 *
 * <ol>
 *   <li>The interceptors and listeners translate Spring's calls, and execute the {@code Destination} of each transaction.
 *   <li>{@link UnitOfWorkTracker} knows each thread's units, and begins and ends them.
 *   <li>{@code UnitOfWork} is one unit, and its {@code Attempt} can undo it.
 *   <li>{@link XaParticipant}, of which each database has one, admits units to its branches.
 *   <li>{@code OwnMember} records the branch and its vote for the response or the commit request (L8).
 * </ol>
 *
 * <h2>Where a thread's work goes</h2>
 *
 * <p>A received request or a {@code @DistributedTransactional} method enters through {@link OwnBranches}, which gives
 * its thread a {@code ThreadScope}. Only that thread may use the branch. The tracker computes the thread's {@link
 * WorkPosition} from the scope, and data sources, listeners and actions decide by that value. {@code
 * Destination} decides what becomes of each Spring transaction. Start reading at these two. Outside a unit,
 * {@link BranchVisibility} lets queries see the branch. {@code DestinationLog} explains each decision at DEBUG.
 *
 * <h2>The life of a unit</h2>
 *
 * <ol>
 *   <li>{@link BranchInterceptor} asks the tracker for a unit for an outermost {@code @Branch} method. In an initiator,
 *       {@link BranchListener} does so for each outermost local transaction.
 *   <li>The participant admits the unit to the branch, which the first unit opens.
 *   <li>Spring begins its transaction, and the data source returns the branch's connection. {@code RequestResources} lets
 *       the request's persistence context change to that connection and back.
 *   <li>Before Spring commits, the listener moves the application's synchronizations to {@code UnitCallbacks}.
 *   <li>The unit ends when its method returns or its connection is released, and the branch takes over the callbacks.
 * </ol>
 *
 * <p>If Spring rolls a unit back, the whole branch rolls back and the transaction aborts. There are two exceptions, in
 * which the unit returns to a savepoint instead. A method with a retry annotation then waits in {@code PendingRetries} for
 * its retry. In an optional call, {@code OptionalWork} decides at the response.
 *
 * <p>The methods that a unit's method calls keep their isolation level and timeout, although they only join its Spring
 * transaction. {@code EnclosingTransaction} describes how.
 */
@NullMarked
package io.assent.participant.internal.xa.spring;

import org.jspecify.annotations.NullMarked;
