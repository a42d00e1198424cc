package io.assent.resolver;

import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.protocol.Member;
import io.assent.protocol.participant.BranchEvent.FactsRead;
import io.assent.protocol.participant.BranchEvent.FoundPrepared;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import io.assent.protocol.participant.Facts;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;

/**
 * A branch that a client opens and prepares, and that the resolver only completes.
 *
 * <p>The SDK votes NO for a prepared branch that it did not open, because it cannot tell which calls the branch
 * contains (rule L8). A client prepares at the end of its only call, so its branch always has one call and no token.
 */
record ClientBranch(ResourceBranch stored) implements ResourceBranch {

    private static final int CALLS = 1;

    @Override
    public FactsRead readFacts() {
        return withOneCall(stored.readFacts());
    }

    @Override
    public FactsRead readFactsAgain() {
        return withOneCall(stored.readFactsAgain());
    }

    private static FactsRead withOneCall(FactsRead read) {
        return read.facts() == Facts.PREPARED ? new FactsRead(Facts.PREPARED, null, CALLS, read.members()) : read;
    }

    @Override
    public FoundPrepared foundPrepared() {
        return new FoundPrepared(null, CALLS);
    }

    @Override
    public boolean commitPrepared() {
        return stored.commitPrepared();
    }

    @Override
    public Optional<String> objection() {
        return stored.objection();
    }

    @Override
    public void rollBack() {
        stored.rollBack();
    }

    @Override
    public void rollBackLive() {
        stored.rollBackLive();
    }

    @Override
    public TombstoneResult writeTombstone() {
        return stored.writeTombstone();
    }

    @Override
    public boolean writeKnown(List<Member> members) {
        return stored.writeKnown(members);
    }

    @Override
    public Optional<Obstacle> begin(Opening opening) {
        throw noLiveWork();
    }

    @Override
    public Connection connection() {
        throw noLiveWork();
    }

    @Override
    public boolean isIntact() {
        throw noLiveWork();
    }

    @Override
    public PrepareResult prepare() {
        throw noLiveWork();
    }

    @Override
    public boolean commitOnePhase() {
        throw noLiveWork();
    }

    private static UnsupportedOperationException noLiveWork() {
        return new UnsupportedOperationException("The resolver opens no branches");
    }
}
