package io.assent.participant.internal.xa.branch;

import io.assent.participant.BranchResource;
import io.assent.participant.ResourceBranch;
import io.assent.protocol.TransactionId;
import io.micrometer.observation.ObservationRegistry;
import java.util.Set;

/** A resource whose branches are observed while they are prepared, committed and rolled back. */
public final class ObservedResource implements BranchResource {

    private final BranchResource resource;
    private final ObservationRegistry observations;

    /** Observes the branches of this resource. */
    public ObservedResource(BranchResource resource, ObservationRegistry observations) {
        this.resource = resource;
        this.observations = observations;
    }

    @Override
    public String participant() {
        return resource.participant();
    }

    @Override
    public boolean onePhase() {
        return resource.onePhase();
    }

    @Override
    public int capacity() {
        return resource.capacity();
    }

    @Override
    public ResourceBranch branch(TransactionId transaction) {
        return new ObservedBranch(resource.branch(transaction), participant(), transaction, observations);
    }

    @Override
    public Set<TransactionId> prepared() {
        return resource.prepared();
    }

    @Override
    public void forget(String horizon) {
        resource.forget(horizon);
    }
}
