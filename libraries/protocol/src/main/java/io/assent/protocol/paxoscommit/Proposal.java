package io.assent.protocol.paxoscommit;

import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The values that a proposer sends to the acceptors in phase 2, for all instances of a transaction at once. A proposal
 * contains either the participant list with a value for each participant, or only ABORTED for the registrar.
 */
public record Proposal(RegistrarValue registrar, SortedMap<String, BranchValue> branches) {

    /** The proposal that aborts a transaction whose participant list is unknown. */
    public static final Proposal ABORT = new Proposal(new RegistrarValue.Aborted(), new TreeMap<>());

    public Proposal {
        branches = Collections.unmodifiableSortedMap(new TreeMap<>(branches));
        boolean complete = switch (registrar) {
            case Registered registered ->
                branches.size() == registered.participants().size()
                        && branches.keySet().stream().allMatch(registered::contains);
            case RegistrarValue.Aborted _ -> branches.isEmpty();
        };
        if (!complete) {
            throw new IllegalArgumentException("A proposal must have values for exactly the registered participants: "
                    + registrar + ", " + branches);
        }
    }
}
