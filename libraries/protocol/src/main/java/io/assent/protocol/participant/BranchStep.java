package io.assent.protocol.participant;

import java.util.List;
import java.util.stream.Stream;

/**
 * The result of processing a {@link BranchEvent}: the next state, and the actions that the caller must execute.
 *
 * @param next the next state, which the caller must store before it executes the actions
 * @param actions the actions in execution order; only the last one can be a {@link BranchAction.Reporting} action
 */
public record BranchStep(ParticipantBranch next, List<BranchAction> actions) {
    public BranchStep {
        actions = List.copyOf(actions);
    }

    /** Returns this step with an action that precedes the others. */
    BranchStep precededBy(BranchAction first) {
        return new BranchStep(
                next, Stream.concat(Stream.of(first), actions.stream()).toList());
    }
}
