package io.assent.participant.internal.http.coordinator;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.OutcomeUnknownException;
import io.assent.participant.TransactionAbortedException;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ReasonView;
import io.assent.protocol.api.TransactionView;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Translates a rejected commit or abort request into the exception that states the outcome. */
record Rejection(TransactionId transaction, CoordinatorRefusedException rejection, List<URI> coordinators) {

    RuntimeException ofCommit() {
        ProblemType type = rejection.type().orElse(null);
        if (type == ProblemType.TRANSACTION_ABORTED) {
            return new TransactionAbortedException(
                    transaction, reason(rejection.problem().reason()));
        }
        TransactionView current = rejection.problem().current();
        if (type == ProblemType.BRANCH_MISMATCH
                && current != null
                && Outcome.ABORTED.name().equals(current.outcome())) {
            return new TransactionAbortedException(transaction, reason(current.reason()));
        }
        return type == ProblemType.EXPIRED ? expired() : rejection;
    }

    private static AbortReason reason(@Nullable ReasonView reason) {
        if (reason == null) {
            return new AbortReason(AbortReason.Code.PRESUMED, null, "the reason is no longer known");
        }
        for (AbortReason.Code code : AbortReason.Code.values()) {
            if (code.name().equals(reason.code())) {
                return new AbortReason(code, reason.branch(), reason.message());
            }
        }
        // A newer coordinator may report a reason code that this version does not know.
        return new AbortReason(AbortReason.Code.PRESUMED, reason.branch(), reason.code());
    }

    OutcomeUnknownException expired() {
        return new OutcomeUnknownException(
                transaction,
                coordinators,
                "its record has expired on the coordinators, so an operator must check the participants' data",
                rejection);
    }
}
