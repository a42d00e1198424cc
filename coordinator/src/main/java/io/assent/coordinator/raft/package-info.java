/** Implements the replicated log on Apache Ratis. No other package depends on Ratis. */
@NullMarked
package io.assent.coordinator.raft;

import org.jspecify.annotations.NullMarked;
