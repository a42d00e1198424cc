/**
 * The replicated state machine of one Raft group: its log records, their effects, and the outcome queries that a
 * replica can serve.
 *
 * <h2>Records</h2>
 *
 * <p>Every replica derives the same {@link GroupState} by applying the same sequence of {@link LogRecord} values.
 * Applying a record uses no clock or randomness (G2), and a repeated record changes nothing (G3). A record in the log
 * does not necessarily take effect. For example, a commit decision applies only in an entry of the term that owns the
 * transaction, which fences a deposed leader (G1). The writer learns the actual state from the {@link ApplyResult}.
 *
 * <h2>The life of a transaction</h2>
 *
 * <ol>
 *   <li>A transaction is absent until its first record, and exists only in the memory of its leader. It may abort
 *       without any record.
 *   <li>From its first record, it is an {@link OpenTransaction}.
 *   <li>Once it has finished, only its outcome and the votes of its members remain, in {@link RetainedFacts}.
 *   <li>When the retention horizon passes it, it is forgotten. Transactions are ordered by the term and the sequence
 *       number of their birth, and a {@link Horizon} is a position in that order.
 * </ol>
 *
 * <p>A replica may lag, so absence alone does not show that a transaction aborted. {@link OutcomeReader} reports an
 * abort only if the transaction can never commit, and reports a forgotten transaction as expired (U1 to U6).
 *
 * <p>The state also holds the group's placement and slots in {@link ClusterState}, and the rows of sagas in a
 * {@link RowStore}.
 *
 * <h2>Threads and formats</h2>
 *
 * <p>One thread applies records, and any thread may read. {@link LogRecordCodec} and {@link GroupStateCodec} define the
 * formats of log entries and snapshots. Every later release must read them, and a node may write a new format only once
 * the {@link ClusterVersion} allows it.
 */
@NullMarked
package io.assent.protocol.state;

import org.jspecify.annotations.NullMarked;
