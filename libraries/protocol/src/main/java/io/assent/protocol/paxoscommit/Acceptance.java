package io.assent.protocol.paxoscommit;

/**
 * The value that an acceptor last accepted in one Paxos instance, written {@code (abal, aval)} in the literature.
 *
 * @param ballot the ballot in which the value was accepted
 * @param value the accepted value
 */
public record Acceptance<V>(Ballot ballot, V value) {}
