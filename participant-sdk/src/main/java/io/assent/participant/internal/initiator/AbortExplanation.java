package io.assent.participant.internal.initiator;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.internal.state.ContextState;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.Headers;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Explains why the coordinators have aborted a commit, if the cause is a response that this service has missed. The
 * coordinators see only that branches or call counts do not match. This service also knows which responses it received.
 *
 * <p>A missed response has one of two effects. If no other response has reported its branch, the commit request omits a
 * branch that the coordinators know, which is a {@code BRANCH_MISMATCH}. Otherwise the branch has executed more calls
 * than this service has counted, and votes NO.
 */
final class AbortExplanation {

    private static final Logger LOG = LoggerFactory.getLogger(AbortExplanation.class);

    private static final String REMEDY =
            "Configure gateways to forward response headers that begin with Assent-, and disable automatic redirects"
                    + " and retries in the HTTP client";

    /** Long enough for one response, but short, because reporting the abort waits for the explanation. */
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(2);

    private AbortExplanation() {}

    /** Returns a new exception with an explanation if a missed response explains the abort, or else the given one. */
    static TransactionAbortedException explain(
            TransactionAbortedException abort, TransactionContext context, CoordinatorClient coordinators) {
        // These are the branches that responses have reported, and this service's own.
        List<BranchMember> seen = ContextState.of(context).answerMembers();
        AbortReason reason = withUnreportedBranch(abort, seen, coordinators);
        String lostCall = ContextState.of(context).outgoing().lostCall();
        String message = explainedMessage(reason, seen, lostCall);
        if (message == null) {
            return abort;
        }
        return new TransactionAbortedException(
                abort.transaction(), new AbortReason(reason.code(), reason.branch(), message));
    }

    /**
     * Returns the reason for the abort. If it is a {@code BRANCH_MISMATCH} that names no branch, this method tries to
     * add a branch that the coordinators know and that no response has reported.
     */
    private static AbortReason withUnreportedBranch(
            TransactionAbortedException abort, List<BranchMember> seen, CoordinatorClient coordinators) {
        AbortReason reason = abort.reason();
        TransactionId transaction = abort.transaction();
        if (reason.code() != AbortReason.Code.BRANCH_MISMATCH || reason.branch() != null || transaction == null) {
            return reason;
        }
        try {
            return coordinators.get(transaction, Deadline.in(LOOKUP_TIMEOUT)).branches().stream()
                    .map(BranchView::participant)
                    .filter(enlisted -> find(seen, enlisted) == null)
                    .findFirst()
                    .map(unreported -> new AbortReason(reason.code(), unreported, reason.message()))
                    .orElse(reason);
        } catch (RuntimeException e) {
            LOG.debug("Failed to identify the unreported branch: transaction={}", transaction, e);
            return reason;
        }
    }

    private static @Nullable BranchMember find(List<BranchMember> seen, String participant) {
        return seen.stream()
                .filter(member -> member.participant().equals(participant))
                .findFirst()
                .orElse(null);
    }

    /**
     * Returns a new message for the reason, or null if no missed response explains it.
     *
     * @param lostCall the last call whose response is known to be lost, or null
     */
    private static @Nullable String explainedMessage(
            AbortReason reason, List<BranchMember> seen, @Nullable String lostCall) {
        String branch = reason.branch();
        if (branch == null) {
            return null;
        }
        BranchMember reported = find(seen, branch);
        return reported == null
                ? explainOmittedBranch(reason, branch, lostCall)
                : explainUncountedCall(reason, reported, lostCall);
    }

    /**
     * Returns a message for a branch that no response has reported, or null unless the reason is a mismatch. The
     * message replaces the coordinator's, which lists the same causes but cannot tell whether a response was lost.
     */
    private static @Nullable String explainOmittedBranch(AbortReason reason, String branch, @Nullable String lostCall) {
        if (reason.code() != AbortReason.Code.BRANCH_MISMATCH) {
            return null;
        }
        return lostCall != null ? lostResponse(lostCall, branch) : neverReported(branch);
    }

    /**
     * Returns the coordinator's message with an explanation if the branch may have executed more calls than this
     * service has counted, or else null.
     */
    private static @Nullable String explainUncountedCall(
            AbortReason reason, BranchMember reported, @Nullable String lostCall) {
        if (lostCall != null && reason.code() == AbortReason.Code.VOTE_NO) {
            return append(reason, lostResponse(lostCall, reported.participant()));
        }
        // calls() is the count that the branch has reported, and seen() is the number of responses that have arrived.
        Integer executed = reported.member().calls();
        if (executed != null && executed > reported.seen()) {
            return append(reason, tooFewResponses(reported.participant(), executed, reported.seen()));
        }
        return null;
    }

    private static String append(AbortReason reason, String explanation) {
        return reason.message() == null ? explanation : reason.message() + ". " + explanation;
    }

    private static String lostResponse(String call, String branch) {
        return "The response to " + call + " was lost, and that call may have used the branch of " + branch
                + ". Retry the whole transaction, or make a call that need not take part within TransactionContext.suspend()";
    }

    private static String neverReported(String branch) {
        return branch + " took part in this transaction, but no response reported its branch. Either a proxy"
                + " mirrors the call or removes the header " + Headers.BRANCH
                + ", the client followed a redirect or retried the call, or a service copied the headers of"
                + " its request to another call. " + REMEDY
                + ". Do not copy headers that begin with Assent-";
    }

    private static String tooFewResponses(String branch, int calls, int responses) {
        return branch + " executed " + calls + " calls, but the initiator received responses to only " + responses
                + ". The HTTP client, a gRPC channel or a proxy retried a call or lost a response. " + REMEDY;
    }
}
