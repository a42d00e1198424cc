/** The network layer of Paxos Commit: serves this node's acceptors and calls the acceptors of other nodes. */
@NullMarked
package io.assent.coordinator.paxos.network;

import org.jspecify.annotations.NullMarked;
