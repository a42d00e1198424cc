package io.assent.participant.internal.xa.branch;

import io.assent.participant.Deadline;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.annotation.Isolation;

/**
 * Executes the actions of one branch's state machine on the resource, and returns each result to {@link BranchDriver}
 * as the next event.
 *
 * <p>The prepare, commit and rollback are traced as Micrometer observations. Their parent is the observation of the
 * first call that worked in the branch, because coordinators do not propagate traces. After a restart that call is
 * unknown, and nothing is observed.
 */
final class ResourceOperations {

    /** The pause before a branch's stored state is read again, after an inconclusive read. */
    private static final Duration READ_RETRY_DELAY = Duration.ofMillis(100);

    private final ResourceBranch resource;
    private final String participant;
    private final TransactionId transaction;
    private final @Nullable ObservationRegistry observations;
    private final Supplier<String> tokens;
    private @Nullable Observation firstCall;

    /**
     * Creates the operations of one branch.
     *
     * @param observations the registry for traces, or null if there is none
     * @param tokens supplies a new {@linkplain BranchTokens token} for a branch that has been opened
     */
    ResourceOperations(
            ResourceBranch resource,
            String participant,
            TransactionId transaction,
            @Nullable ObservationRegistry observations,
            Supplier<String> tokens) {
        this.resource = resource;
        this.participant = participant;
        this.transaction = transaction;
        this.observations = observations;
        this.tokens = tokens;
    }

    ResourceBranch resource() {
        return resource;
    }

    BranchEvent execute(BranchAction.Reporting action, Isolation isolation, Deadline deadline) {
        return switch (action) {
            case BranchAction.BeginWork work ->
                begin(new ResourceBranch.Opening(work.open(), work.insertRow(), isolation, deadline));
            case BranchAction.EndAndPrepare p -> prepare();
            case BranchAction.CommitPrepared c -> new BranchEvent.CommitEnded(commit(resource::commitPrepared));
            case BranchAction.CommitOnePhase c -> commitOnePhase();
            case BranchAction.RollBackLive r -> rollBack(resource::rollBackLive);
            case BranchAction.RollBack r -> rollBack(resource::rollBack);
            case BranchAction.WriteTombstone t -> new BranchEvent.TombstoneEnded(resource.writeTombstone());
            case BranchAction.WriteKnown known -> new BranchEvent.KnownWritten(resource.writeKnown(known.members()));
            case BranchAction.ReadFacts read -> read.again() ? readFactsAfterPause() : resource.readFacts();
        };
    }

    private BranchEvent begin(ResourceBranch.Opening opening) {
        if (firstCall == null && observations != null) {
            firstCall = observations.getCurrentObservation();
        }
        return resource.begin(opening)
                .<BranchEvent>map(BranchEvent.WorkNotBegun::new)
                .orElseGet(() -> new BranchEvent.WorkBegan(tokens.get(), /* calls= */ 0));
    }

    private BranchEvent readFactsAfterPause() {
        LockSupport.parkNanos(READ_RETRY_DELAY.toNanos());
        return resource.readFactsAgain();
    }

    private BranchEvent commitOnePhase() {
        boolean committed = commit(resource::commitOnePhase);
        return new BranchEvent.CommitEnded(
                committed, committed ? null : resource.objection().orElse(null));
    }

    private BranchEvent prepare() {
        PrepareResult result =
                observe("prepare", resource::prepare, done -> done.name().toLowerCase(Locale.ROOT));
        boolean failed = result == PrepareResult.FAILED || result == PrepareResult.UNKNOWN;
        return new BranchEvent.PrepareEnded(
                result, failed ? resource.objection().orElse(null) : null);
    }

    private boolean commit(Supplier<Boolean> commit) {
        return observe("commit", commit, done -> done ? "done" : "unknown");
    }

    private BranchEvent rollBack(Runnable rollback) {
        Supplier<BranchEvent> work = () -> {
            rollback.run();
            return new BranchEvent.RollbackEnded();
        };
        return observe("rollback", work, ended -> "done");
    }

    private <T> T observe(String step, Supplier<T> work, Function<T, String> resultTag) {
        if (firstCall == null || observations == null) {
            return work.get();
        }
        Observation observation = Observation.createNotStarted("assent.branch", observations)
                .parentObservation(firstCall)
                .contextualName(step + " " + participant)
                .lowCardinalityKeyValue("participant", participant)
                .lowCardinalityKeyValue("step", step)
                .highCardinalityKeyValue("assent.transaction.id", transaction.toString());
        return observation.observe(() -> {
            T done = work.get();
            observation.lowCardinalityKeyValue("result", resultTag.apply(done));
            return done;
        });
    }
}
