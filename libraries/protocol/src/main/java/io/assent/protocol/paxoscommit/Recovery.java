package io.assent.protocol.paxoscommit;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import io.assent.protocol.state.ContradictionException;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Determines the proposal for a ballot above 0 (3.3, step 2). A proposal decides nothing until a majority accepts it.
 */
public final class Recovery {

    private Recovery() {}

    /**
     * Returns the only safe proposal for a ballot that a majority has promised. Any value that may already be chosen is
     * proposed again, and ABORTED is proposed for each instance in which nothing can have been chosen.
     *
     * @param promises the phase 1b replies for one transaction and ballot, by sender; senders that are not in the
     *     acceptor list are ignored
     * @return the proposal, or null if the promises are not a majority yet
     * @throws IllegalArgumentException if the promises are for different transactions or ballots
     * @throws ContradictionException if two acceptors accepted different values in one ballot, which violates agreement
     */
    public static @Nullable Proposal propose(AcceptorList acceptors, Map<AcceptorId, AcceptorReply.Phase1b> promises) {
        if (!acceptors.isMajority(promises.keySet())) {
            return null;
        }
        SortedMap<AcceptorId, AcceptorReply.Phase1b> counted = new TreeMap<>(promises);
        counted.keySet().removeIf(id -> !acceptors.contains(id));
        TransactionId id = requireSameBallot(counted).transaction();
        RegistrarValue registrar = highestAcceptedValue(
                id, "the registrar", counted.values().stream().map(AcceptorReply.Phase1b::registrar));
        return switch (registrar) {
            case null -> Proposal.ABORT;
            case RegistrarValue.Aborted _ -> Proposal.ABORT;
            case Registered registered -> {
                SortedMap<String, BranchValue> values = new TreeMap<>();
                for (RegistrarValue.Address address : registered.participants()) {
                    String participant = address.participant();
                    BranchValue value = highestAcceptedValue(
                            id,
                            participant,
                            counted.values().stream()
                                    .map(promise -> promise.branches().get(participant)));
                    values.put(participant, value == null ? BranchValue.ABORTED : value);
                }
                yield new Proposal(registered, values);
            }
        };
    }

    /** Checks that all promises are for the same transaction and ballot, and returns one of them. */
    private static AcceptorReply.Phase1b requireSameBallot(SortedMap<AcceptorId, AcceptorReply.Phase1b> promises) {
        AcceptorReply.Phase1b first = promises.values().iterator().next();
        promises.forEach((from, promise) -> {
            if (!promise.ballot().equals(first.ballot())
                    || !promise.transaction().equals(first.transaction())) {
                throw new IllegalArgumentException("The promise from " + from
                        + " is for another transaction or ballot: " + promise + ", " + first);
            }
        });
        return first;
    }

    /** Returns the value accepted in the highest ballot, or null if no value was accepted. */
    private static <V> @Nullable V highestAcceptedValue(
            TransactionId id, String instance, Stream<? extends @Nullable Acceptance<V>> acceptances) {
        Acceptance<V> highest = null;
        for (Acceptance<V> acceptance : acceptances.filter(Objects::nonNull).toList()) {
            if (highest == null || acceptance.ballot().isAbove(highest.ballot())) {
                highest = acceptance;
            } else if (acceptance.ballot().equals(highest.ballot())
                    && !acceptance.value().equals(highest.value())) {
                throw new ContradictionException("Two values were accepted in ballot " + highest.ballot() + " of "
                        + instance + " of transaction " + id + ": " + highest.value() + " and " + acceptance.value());
            }
        }
        return highest == null ? null : highest.value();
    }
}
