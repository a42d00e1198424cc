package io.assent.protocol.paxoscommit;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.Outcome;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import io.assent.protocol.state.ContradictionException;
import java.util.Collections;
import java.util.Comparator;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts the acceptances for one transaction and determines which values are chosen.
 *
 * <p>A value is chosen, permanently, once F+1 acceptors in the list have accepted it in the same ballot. A chosen value
 * is the only proof of an outcome (Q8); the absence of votes proves nothing. Instances are immutable.
 */
public final class Tally {

    /** The key of the registrar's instance. It cannot collide with a participant id, which is never empty. */
    private static final String REGISTRAR = "";

    private final AcceptorList acceptors;
    private final SortedMap<InstanceBallot, AcceptedValue> acceptedValues;

    private Tally(AcceptorList acceptors, SortedMap<InstanceBallot, AcceptedValue> acceptedValues) {
        this.acceptors = acceptors;
        this.acceptedValues = acceptedValues;
    }

    /** A Paxos instance and a ballot, which together can have only one value. */
    private record InstanceBallot(String instance, Ballot ballot) implements Comparable<InstanceBallot> {

        private static final Comparator<InstanceBallot> ORDER =
                Comparator.comparing(InstanceBallot::instance).thenComparing(InstanceBallot::ballot);

        @Override
        public int compareTo(InstanceBallot other) {
            return ORDER.compare(this, other);
        }
    }

    /** A value and the acceptors that accepted it, as a bit set indexed by position in the acceptor list. */
    private record AcceptedValue(Object value, long acceptorBits) {}

    /** Creates an empty tally. */
    public static Tally of(AcceptorList acceptors) {
        return new Tally(acceptors, Collections.emptySortedMap());
    }

    /** Returns a tally that includes votes accepted at ballot 0. An acceptor that is not in the list is ignored. */
    public Tally with(AcceptorId from, AcceptorReply.VotesAccepted votes) {
        SortedMap<String, BranchValue> branches = new TreeMap<>();
        votes.prepared().forEach(participant -> branches.put(participant, BranchValue.PREPARED));
        return with(from, Ballot.ZERO, votes.registered(), branches);
    }

    /** Returns a tally that includes an accepted proposal. An acceptor that is not in the list is ignored. */
    public Tally with(AcceptorId from, Ballot ballot, Proposal proposal) {
        return with(from, ballot, proposal.registrar(), proposal.branches());
    }

    private Tally with(
            AcceptorId from, Ballot ballot, RegistrarValue registrar, SortedMap<String, BranchValue> branches) {
        int index = acceptors.indexOf(from);
        if (index < 0) {
            return this;
        }
        SortedMap<InstanceBallot, AcceptedValue> next = new TreeMap<>(acceptedValues);
        add(next, new InstanceBallot(REGISTRAR, ballot), registrar, index);
        branches.forEach((participant, value) -> add(next, new InstanceBallot(participant, ballot), value, index));
        return new Tally(acceptors, next);
    }

    private static void add(
            SortedMap<InstanceBallot, AcceptedValue> acceptedValues, InstanceBallot key, Object value, int index) {
        AcceptedValue existing = acceptedValues.getOrDefault(key, new AcceptedValue(value, 0));
        if (!existing.value().equals(value)) {
            throw new ContradictionException("Two values were accepted in " + key + ": " + existing.value() + " and "
                    + value + "; agreement has been violated");
        }
        acceptedValues.put(key, new AcceptedValue(value, existing.acceptorBits() | 1L << index));
    }

    /**
     * Returns the chosen outcome, or null if it is not known yet.
     *
     * @throws ContradictionException if both outcomes are chosen; agreement has been violated and the group must stop
     *     (Q3)
     */
    public @Nullable Outcome outcome() {
        boolean aborted = acceptedValues.entrySet().stream()
                .anyMatch(entry ->
                        isChosen(entry.getValue()) && isAbort(entry.getValue().value()));
        Registered registered = registered();
        boolean committed = registered != null
                && registered.participants().stream()
                        .allMatch(address -> isChosen(address.participant(), BranchValue.PREPARED));
        if (aborted && committed) {
            throw new ContradictionException("Both COMMITTED and ABORTED were chosen: " + acceptedValues);
        }
        if (committed) {
            return Outcome.COMMITTED;
        }
        return aborted ? Outcome.ABORTED : null;
    }

    /**
     * Returns the chosen participant list (J), or null if none is chosen yet or the registrar's instance chose ABORTED.
     */
    public @Nullable Registered registered() {
        return acceptedValues.entrySet().stream()
                .filter(entry -> entry.getKey().instance().equals(REGISTRAR) && isChosen(entry.getValue()))
                .map(entry -> entry.getValue().value())
                .filter(Registered.class::isInstance)
                .map(Registered.class::cast)
                .findFirst()
                .orElse(null);
    }

    private boolean isChosen(String instance, Object value) {
        return acceptedValues.entrySet().stream()
                .anyMatch(entry -> entry.getKey().instance().equals(instance)
                        && isChosen(entry.getValue())
                        && entry.getValue().value().equals(value));
    }

    private boolean isChosen(AcceptedValue accepted) {
        return Long.bitCount(accepted.acceptorBits()) >= acceptors.majority();
    }

    private static boolean isAbort(Object value) {
        return value == BranchValue.ABORTED || value instanceof RegistrarValue.Aborted;
    }
}
