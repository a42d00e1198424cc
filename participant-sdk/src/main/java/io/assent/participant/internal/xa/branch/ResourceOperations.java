package io.assent.participant.internal.xa.branch;

import io.assent.participant.Deadline;
import io.assent.participant.ResourceBranch;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.springframework.transaction.annotation.Isolation;

/** Executes the actions of the participant's protocol role on a resource, and reports each result as an event. */
record ResourceOperations(ResourceBranch resource, BranchObserver observer, Supplier<String> tokens) {

    /** The pause between two reads of a branch's stored state whose results must agree. */
    private static final Duration READ_RETRY_DELAY = Duration.ofMillis(100);

    BranchEvent execute(BranchAction.Reporting action, Isolation isolation, Deadline deadline) {
        return switch (action) {
            case BranchAction.BeginWork work -> {
                observer.workBegins();
                yield resource.begin(new ResourceBranch.Opening(work.open(), work.insertRow(), isolation, deadline))
                        .<BranchEvent>map(BranchEvent.WorkNotBegun::new)
                        .orElseGet(() -> new BranchEvent.WorkBegan(tokens.get(), 0));
            }
            case BranchAction.EndAndPrepare p -> prepare();
            case BranchAction.CommitPrepared c ->
                new BranchEvent.CommitEnded(observer.commit(resource::commitPrepared));
            case BranchAction.CommitOnePhase c -> commitOnePhase();
            case BranchAction.RollBackLive r -> {
                observer.rollBack(resource::rollBackLive);
                yield new BranchEvent.RollbackEnded();
            }
            case BranchAction.RollBack r -> {
                observer.rollBack(resource::rollBack);
                yield new BranchEvent.RollbackEnded();
            }
            case BranchAction.WriteTombstone t -> new BranchEvent.TombstoneEnded(resource.writeTombstone());
            case BranchAction.WriteKnown known -> new BranchEvent.KnownWritten(resource.writeKnown(known.members()));
            case BranchAction.ReadFacts read -> {
                if (!read.again()) {
                    yield resource.readFacts();
                }
                LockSupport.parkNanos(READ_RETRY_DELAY.toNanos());
                yield resource.readFactsAgain();
            }
        };
    }

    private BranchEvent commitOnePhase() {
        boolean committed = observer.commit(resource::commitOnePhase);
        return new BranchEvent.CommitEnded(
                committed, committed ? null : resource.objection().orElse(null));
    }

    private BranchEvent prepare() {
        PrepareResult result = observer.prepare(resource::prepare);
        boolean failed = result == PrepareResult.FAILED || result == PrepareResult.UNKNOWN;
        return new BranchEvent.PrepareEnded(
                result, failed ? resource.objection().orElse(null) : null);
    }
}
