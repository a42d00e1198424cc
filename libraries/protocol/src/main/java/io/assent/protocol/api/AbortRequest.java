package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/transactions/{id}/abort}. The body and all of its fields are optional.
 *
 * @param message the initiator's explanation, which is included in the abort reason; a label at its start, such as
 *     {@code [stock: 409]}, becomes the reason's cause
 * @param branches the branches known to the initiator, in the same format as in a commit request; listed branches are
 *     sent ABORT even if they are not enlisted
 * @param deadlock whether the transaction is the victim of a deadlock, which then becomes the abort reason
 * @param operator whether the caller aborts as an operator, which requires the role OPERATOR; assumed if the
 *     request has a name, or if the caller is neither an initiator nor a participant
 * @param by the operator's name; required unless the operator has a credential of their own
 */
public record AbortRequest(
        @Nullable String message,
        @Nullable List<@Nullable CommitBranch> branches,
        @Nullable Boolean deadlock,
        @Nullable Boolean operator,
        @Nullable String by) {

    /** Creates the request of a service. */
    public AbortRequest(
            @Nullable String message, @Nullable List<@Nullable CommitBranch> branches, @Nullable Boolean deadlock) {
        this(message, branches, deadlock, null, null);
    }

    /** Creates a request whose abort reason is the initiator. */
    public AbortRequest(@Nullable String message, @Nullable List<@Nullable CommitBranch> branches) {
        this(message, branches, null);
    }

    /** Creates a request that lists no branches, so that only enlisted branches are sent ABORT. */
    public AbortRequest(@Nullable String message) {
        this(message, null);
    }
}
