package io.assent.participant.internal.xa.branch;

import io.assent.participant.Deadline;
import io.assent.participant.ResourceBranch;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchEvent.FactsRead;
import io.assent.protocol.participant.BranchEvent.FoundPrepared;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.sql.Connection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A decorator that observes a branch's prepare, commit and rollback as children of the first call that worked in it.
 *
 * <p>The parent must be remembered because coordinators do not propagate traces. After a restart the call is unknown,
 * and nothing is observed.
 */
final class ObservedBranch implements ResourceBranch {

    private final ResourceBranch branch;
    private final String participant;
    private final TransactionId transaction;
    private final ObservationRegistry observations;
    private @Nullable Observation call;

    ObservedBranch(
            ResourceBranch branch, String participant, TransactionId transaction, ObservationRegistry observations) {
        this.branch = branch;
        this.participant = participant;
        this.transaction = transaction;
        this.observations = observations;
    }

    @Override
    public Optional<Obstacle> begin(Opening opening) {
        if (call == null) {
            call = observations.getCurrentObservation();
        }
        return branch.begin(opening);
    }

    @Override
    public Connection connection() {
        return branch.connection();
    }

    @Override
    public boolean restart(Deadline until) {
        return branch.restart(until);
    }

    @Override
    public void preventReuse() {
        branch.preventReuse();
    }

    @Override
    public boolean isIntact() {
        return branch.isIntact();
    }

    @Override
    public PrepareResult prepare() {
        return observe("prepare", branch::prepare, result -> result.name().toLowerCase(Locale.ROOT));
    }

    @Override
    public Optional<String> objection() {
        return branch.objection();
    }

    @Override
    public boolean commitPrepared() {
        return observe("commit", branch::commitPrepared, ObservedBranch::resultTag);
    }

    @Override
    public boolean commitOnePhase() {
        return observe("commit", branch::commitOnePhase, ObservedBranch::resultTag);
    }

    private static String resultTag(boolean done) {
        return done ? "done" : "unknown";
    }

    @Override
    public void rollBackLive() {
        rollBack(branch::rollBackLive);
    }

    @Override
    public void rollBack() {
        rollBack(branch::rollBack);
    }

    private void rollBack(Runnable rollback) {
        observe(
                "rollback",
                () -> {
                    rollback.run();
                    return true;
                },
                ObservedBranch::resultTag);
    }

    private <T> T observe(String step, Supplier<T> work, Function<T, String> result) {
        if (call == null) {
            return work.get();
        }
        Observation observation = Observation.createNotStarted("assent.branch", observations)
                .parentObservation(call)
                .contextualName(step + " " + participant)
                .lowCardinalityKeyValue("participant", participant)
                .lowCardinalityKeyValue("step", step)
                .highCardinalityKeyValue("assent.transaction.id", transaction.toString());
        return observation.observe(() -> {
            T done = work.get();
            observation.lowCardinalityKeyValue("result", result.apply(done));
            return done;
        });
    }

    @Override
    public TombstoneResult writeTombstone() {
        return branch.writeTombstone();
    }

    @Override
    public boolean writeKnown(List<Member> members) {
        return branch.writeKnown(members);
    }

    @Override
    public FoundPrepared foundPrepared() {
        return branch.foundPrepared();
    }

    @Override
    public FactsRead readFacts() {
        return branch.readFacts();
    }

    @Override
    public FactsRead readFactsAgain() {
        return branch.readFactsAgain();
    }
}
