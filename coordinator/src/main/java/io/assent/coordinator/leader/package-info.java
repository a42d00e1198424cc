/**
 * The leader runtime. One event loop per group drives the protocol roles, appends their records to the replicated log
 * and sends their messages. No outcome is reported ahead of the log or, for Paxos Commit, the acceptors.
 */
@NullMarked
package io.assent.coordinator.leader;

import org.jspecify.annotations.NullMarked;
