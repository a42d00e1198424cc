/** The durable storage of this node's Paxos Commit acceptors, which is separate from the groups' Raft logs. */
@NullMarked
package io.assent.coordinator.paxos.storage;

import org.jspecify.annotations.NullMarked;
