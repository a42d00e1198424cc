package io.assent.resolver;

import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.protocol.TransactionId;
import java.util.Set;

/** A database whose branches are {@linkplain ClientBranch prepared by clients}. */
record ClientResource(BranchResource database) implements BranchResource {

    @Override
    public String participant() {
        return database.participant();
    }

    @Override
    public boolean onePhase() {
        return false;
    }

    @Override
    public int capacity() {
        return database.capacity();
    }

    @Override
    public ResourceBranch branch(TransactionId transaction) {
        return new ClientBranch(database.branch(transaction));
    }

    @Override
    public Set<TransactionId> prepared() {
        return database.prepared();
    }

    @Override
    public void forget(String horizon) {
        database.forget(horizon);
    }
}
