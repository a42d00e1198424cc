package io.assent.protocol.paxoscommit;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;

/**
 * A Paxos ballot number for one transaction.
 *
 * <p>Ballot 0 is reserved for the participants and the leader that began the transaction, and never proposes an abort
 * (Q5). Every other ballot is {@code round * acceptors + index}, where {@code index} is the proposer's position in the
 * transaction's {@link AcceptorList}. No two proposers therefore share a ballot. Rounds start at 1, so that even the
 * ballots of the acceptor at index 0 are above ballot 0.
 *
 * @param number the ballot number, 0 or more
 */
public record Ballot(long number) implements Comparable<Ballot> {

    /** The ballot in which participants vote. */
    public static final Ballot ZERO = new Ballot(0);

    public Ballot {
        if (number < 0) {
            throw new IllegalArgumentException("A ballot number must not be negative, but is " + number);
        }
    }

    /**
     * Returns the ballot of a proposer in the given round.
     *
     * @param acceptors the transaction's acceptors
     * @param round a round, 1 or more, that the proposer has reserved in its own storage
     *     ({@link AcceptorRequest.TakeRounds})
     * @param proposer the proposing acceptor; a replica that is not in the list has no ballots and must leave recovery
     *     to one that is
     * @throws IllegalArgumentException if the proposer is not in the list or the round is less than 1
     */
    public static Ballot of(AcceptorList acceptors, long round, AcceptorId proposer) {
        int index = acceptors.indexOf(proposer);
        if (index < 0) {
            throw new IllegalArgumentException("The replica " + proposer + " is not among the acceptors "
                    + acceptors.acceptors() + ", so it cannot run a ballot. One of those acceptors must propose");
        }
        return of(round, acceptors.size(), index);
    }

    private static Ballot of(long round, int acceptors, int index) {
        if (round < 1) {
            throw new IllegalArgumentException("A round must be at least 1, but is " + round);
        }
        return new Ballot(Math.addExact(Math.multiplyExact(round, acceptors), index));
    }

    /** Returns the first round in which the ballots of all the given acceptors are higher than this one. */
    public long roundAbove(AcceptorList acceptors) {
        return number / acceptors.size() + 1;
    }

    /** Returns whether this is ballot 0, in which participants vote. */
    public boolean isZero() {
        return number == 0;
    }

    public boolean isAbove(Ballot other) {
        return number > other.number;
    }

    static Ballot max(Ballot one, Ballot other) {
        return one.isAbove(other) ? one : other;
    }

    @Override
    public int compareTo(Ballot other) {
        return Long.compare(number, other.number);
    }

    @Override
    public String toString() {
        return Long.toString(number);
    }
}
