package io.assent.participant.internal.xa.branch;

import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Observes a branch's prepare, commit and rollback as children of the first call that worked in it.
 *
 * <p>The parent must be remembered because coordinators do not propagate traces. After a restart the call is unknown,
 * and nothing is observed.
 */
final class BranchObserver {

    private final String participant;
    private final TransactionId transaction;
    private final @Nullable ObservationRegistry observations;
    private @Nullable Observation call;

    BranchObserver(String participant, TransactionId transaction, @Nullable ObservationRegistry observations) {
        this.participant = participant;
        this.transaction = transaction;
        this.observations = observations;
    }

    /** Called on the thread of a call that is about to work in the branch. */
    void workBegins() {
        if (call == null && observations != null) {
            call = observations.getCurrentObservation();
        }
    }

    PrepareResult prepare(Supplier<PrepareResult> prepare) {
        return observe("prepare", prepare, result -> result.name().toLowerCase(Locale.ROOT));
    }

    boolean commit(BooleanSupplier commit) {
        return observe("commit", commit::getAsBoolean, done -> done ? "done" : "unknown");
    }

    void rollBack(Runnable rollback) {
        observe(
                "rollback",
                () -> {
                    rollback.run();
                    return "done";
                },
                Function.identity());
    }

    private <T> T observe(String step, Supplier<T> work, Function<T, String> result) {
        if (call == null || observations == null) {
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
}
