package io.assent.participant.internal.call;

import io.assent.participant.BranchRefusedException;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * The reason why the SDK rejects a call that it has received.
 *
 * @param type determines how the caller reacts
 * @param detail a description of what happened and what to do next
 * @param transaction the affected transaction, or null
 * @param holder the base URL of the instance that would accept the call, or null
 */
public record Problem(
        ProblemType type,
        @Nullable String detail,
        @Nullable TransactionId transaction,
        @Nullable URI holder) {

    /** Creates a problem that names no other instance. */
    public Problem(ProblemType type, @Nullable String detail, @Nullable TransactionId transaction) {
        this(type, detail, transaction, null);
    }

    /** Returns the problem that corresponds to the exception. */
    public static Problem of(BranchRefusedException rejection) {
        return new Problem(
                rejection.type(),
                rejection.getMessage(),
                rejection.transaction().orElse(null),
                rejection.holder().orElse(null));
    }
}
