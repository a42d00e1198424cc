/**
 * Internal: the life cycle and recovery of branches. This package runs the participant's state machine from the
 * protocol module. It knows neither SQL nor HTTP: it reaches the database through {@code ResourceBranch} and {@code
 * Ledger}, which the packages {@code resource} and {@code store} implement.
 *
 * <p>The package {@code engine} assembles these classes, and starts and stops their threads.
 *
 * <p>Each participant has one {@link BranchRegistry}, with a {@link LiveBranch} for each transaction that concerns this
 * instance at the moment. Start reading at {@code LiveBranch.perform}. Its events have three sources:
 *
 * <ul>
 *   <li>The application's threads begin and end units of work, and ask for an early vote. Between units, a {@link
 *       BranchRead} lets them query the branch.
 *   <li>{@link MessageHandler} passes on the messages of coordinators and peers, and returns the replies.
 *   <li>{@link BranchRecovery} polls for expired deadlines and for prepared branches that no instance holds, and looks
 *       up the outcome of branches that are in doubt.
 * </ul>
 *
 * <p>Nothing here is durable. A restart rolls back the open branches, and recovery finds the prepared ones in the
 * database. {@link IncarnationTracker} keeps it from completing another cluster's branches, and {@link HorizonTracker}
 * decides when the records of old transactions may be deleted. At a shutdown, {@link BranchDrain} waits for the open
 * branches.
 *
 * <p>At DEBUG, {@link BranchLog} logs each step of a branch.
 */
@NullMarked
package io.assent.participant.internal.xa.branch;

import org.jspecify.annotations.NullMarked;
