/**
 * The replicated state machine of one Raft group: its log records, their effects, and the outcome queries that a
 * replica can serve.
 */
@NullMarked
package io.assent.protocol.state;

import org.jspecify.annotations.NullMarked;
