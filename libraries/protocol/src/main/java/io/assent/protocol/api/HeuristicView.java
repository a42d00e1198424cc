package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * A heuristic outcome reported by a participant.
 *
 * @param branch the participant id
 * @param kind the kind of heuristic outcome
 * @param resolved true once an operator has resolved the heuristic outcome; absent until then
 */
public record HeuristicView(
        String branch, String kind, @Nullable Boolean resolved) {}
