package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A branch that the initiator lists in a {@link CommitRequest} or an {@link AbortRequest}.
 *
 * @param participant required; the participant id
 * @param endpoint the absolute URL of the participant's endpoint; required unless the branch is already enlisted
 * @param fallbackEndpoint the URL for second-phase messages if the endpoint refuses connections
 * @param protocols the names of the protocols that the participant supports; defaults to TWO_PHASE and PAXOS_COMMIT
 * @param onePhase whether the participant supports one-phase commit and can prove its outcome afterwards; defaults to
 *     false
 * @param token the token that identifies the live branch that did the work (rule L8)
 * @param calls the number of business calls for which the initiator received a response (rule L8), 0 or more
 * @param vote YES, READ_ONLY or NO if the branch has already reported its vote; NO aborts the transaction; with
 *     TWO_PHASE, the others replace PREPARE unless assent.votes.handed-over is ignore
 */
public record CommitBranch(
        @Nullable String participant,
        @Nullable String endpoint,
        @Nullable String fallbackEndpoint,
        @Nullable List<@Nullable String> protocols,
        @Nullable Boolean onePhase,
        @Nullable String token,
        @Nullable Integer calls,
        @Nullable String vote) {}
