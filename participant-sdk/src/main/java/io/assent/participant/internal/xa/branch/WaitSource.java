package io.assent.participant.internal.xa.branch;

import io.assent.protocol.AbortReason;
import io.assent.protocol.deadlock.ObservedWait;
import java.util.List;
import java.util.function.Consumer;

/** Observes which of a resource's branches wait, and for whom. */
@FunctionalInterface
public interface WaitSource {

    /**
     * A branch that waits or is waited for.
     *
     * @param cancel fails the observed wait with the given reason, and does nothing if that wait has ended
     */
    record Observation(ObservedWait branch, Consumer<AbortReason> cancel) {}

    /** Returns the branches to report. It queries the resource only while a branch is slow. */
    List<Observation> observe();
}
