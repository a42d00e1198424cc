/**
 * The coordinator's implementation of Paxos Commit. This package contains the leader's side, which sends the requests
 * of transaction roles to the acceptors. The {@code network} subpackage transports requests and replies between nodes,
 * and {@code storage} persists the promises and accepted values of the local acceptor.
 */
@NullMarked
package io.assent.coordinator.paxos;

import org.jspecify.annotations.NullMarked;
