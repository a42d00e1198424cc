package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * A heuristic outcome reported by a participant.
 *
 * @param branch the participant id
 * @param kind the name of a {@link io.assent.protocol.HeuristicKind}
 * @param resolved true once an operator has resolved the heuristic outcome; absent until then
 */
public record HeuristicView(
        String branch, String kind, @Nullable Boolean resolved) {}
