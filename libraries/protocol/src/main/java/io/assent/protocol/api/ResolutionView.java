package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * An operator's record of how a branch has ended.
 *
 * @param branch the participant id
 * @param outcome COMMITTED or ABORTED: the state of the branch's data
 * @param by the operator who has made the resolution
 * @param requestedBy the first operator if the resolution needed two; otherwise absent
 * @param reason the operator's explanation
 * @param at the time of the resolution
 * @since 0.1.0
 */
public record ResolutionView(
        String branch, String outcome, String by, @Nullable String requestedBy, String reason, String at) {}
