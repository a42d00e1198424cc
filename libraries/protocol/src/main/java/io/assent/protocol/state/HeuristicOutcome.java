package io.assent.protocol.state;

import io.assent.protocol.HeuristicKind;

/**
 * A participant's report that its branch completed without, or contrary to, the coordinator's decision.
 *
 * @param participant the participant id
 * @param kind how the branch completed
 * @param resolved whether an operator has resolved it; the transaction cannot be forgotten until then
 */
public record HeuristicOutcome(String participant, HeuristicKind kind, boolean resolved) {}
