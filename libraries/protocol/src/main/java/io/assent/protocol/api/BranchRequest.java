package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/transactions/{id}/branches}, which enlists a branch.
 *
 * @param participant required; the participant id, which is also the branch id
 * @param endpoint required; the absolute URL of the participant's endpoint
 * @param fallbackEndpoint the URL for second-phase messages if the endpoint refuses connections
 * @param protocols the names of the protocols that the participant supports; defaults to TWO_PHASE and PAXOS_COMMIT
 * @param onePhase whether the participant supports one-phase commit and can prove its outcome afterwards; defaults to
 *     false
 * @param token the token that identifies the live branch doing the work (rule L8)
 * @param calls the number of business calls that have received a response so far (rule L8), 0 or more
 * @param vote YES or READ_ONLY if the branch has already voted; used only by TWO_PHASE
 */
public record BranchRequest(
        @Nullable String participant,
        @Nullable String endpoint,
        @Nullable String fallbackEndpoint,
        @Nullable List<@Nullable String> protocols,
        @Nullable Boolean onePhase,
        @Nullable String token,
        @Nullable Integer calls,
        @Nullable String vote) {}
