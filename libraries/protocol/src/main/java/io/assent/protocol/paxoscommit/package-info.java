/** Paxos Commit (Gray and Lamport, TODS 2006): the state machines of the acceptors and of the proposing leader. */
@NullMarked
package io.assent.protocol.paxoscommit;

import org.jspecify.annotations.NullMarked;
