/**
 * Implements the replicated log on Apache Ratis. No other package depends on Ratis.
 *
 * <p>{@link RaftNode} runs one Ratis server with a replica of each hosted group. For each group, {@code GroupLog}
 * implements the interface {@code Log} of the leader runtime. {@code docs/internals/ratis.md} lists the behavior of
 * Ratis on which this package relies.
 *
 * <h2>Appending</h2>
 *
 * <p>A batch of records becomes one {@code LogEntry}. {@code BatchSubmitter} passes it to Ratis at most once. When a
 * majority has persisted the entry, {@code GroupStateMachine} applies it on every replica, and {@code LogNotifier}
 * reports the results to the leader runtime. A batch ends as applied, as rejected, or with an unknown result.
 * {@code PendingBatch} ensures that a batch that was reported as rejected is never appended later.
 *
 * <p>If an entry cannot be applied, the process terminates, so that no response is based on a state that skipped it.
 *
 * <h2>Following</h2>
 *
 * <p>{@code OrderedRaftCalls} passes the requests of other replicas to Ratis through a {@code RequestGate}, one at a time
 * and only while the log is on disk. Raft's safety depends on that. {@code StallGuard} deposes a leader that commits
 * nothing.
 *
 * <h2>Snapshots</h2>
 *
 * <p>{@code SnapshotWriter} writes the state in the background while commits continue. {@code SnapshotCleaner} then
 * deletes older snapshots, and purges the log as far as {@code LogPurgePolicy} allows. A follower that needs purged
 * entries receives a snapshot instead. A backup is a snapshot as a single stream ({@code BackupFile}).
 *
 * <h2>Detecting lost data</h2>
 *
 * <p>Raft is safe only if a replica remembers its votes and the entries that it has acknowledged. Ratis starts with
 * whatever files remain, so this package checks them first:
 *
 * <ul>
 *   <li>{@code DataDirectory} prevents a replica that has lost its data from restarting empty under its old ID. The
 *       node must rejoin with a new {@code ReplicaId}.
 *   <li>{@code GroupFiles} checks a group's log, vote and members against each other.
 *   <li>{@code LogWatermark} records how far the log has been synced. With it, {@code LogRecovery} distinguishes a
 *       write that a crash interrupted, which it removes, from the loss of an acknowledged entry.
 * </ul>
 *
 * <p>While the node runs, {@code IncomingRaftCalls} rejects the requests of other clusters, whose leaders would
 * otherwise overwrite the log.
 */
@NullMarked
package io.assent.coordinator.raft;

import org.jspecify.annotations.NullMarked;
