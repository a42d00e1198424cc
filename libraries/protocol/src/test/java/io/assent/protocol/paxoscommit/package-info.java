/** Tests the acceptors and the coordinator of Paxos Commit, with examples, a simulation and an exhaustive model. */
package io.assent.protocol.paxoscommit;
