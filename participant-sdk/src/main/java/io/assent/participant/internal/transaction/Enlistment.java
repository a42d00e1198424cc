package io.assent.participant.internal.transaction;

import io.assent.participant.BranchMember;
import io.assent.participant.ContextState;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.ReceivedCall;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.http.ProblemResponse;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prevents a transaction from committing without the branches of a response that may be lost or stripped of its branch
 * header.
 *
 * <p>It enlists the branches before the response is sent, or aborts the transaction if one of them has rolled back.
 * This class is not thread-safe.
 */
final class Enlistment {

    /** Long enough for an election and the start of a response, but short enough that the caller keeps waiting. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(Enlistment.class);

    private final CoordinatorClient coordinators;
    private final TransactionContext context;
    private final TransactionId transaction;
    private final ReceivedCall call;
    private final Set<String> enlisted = new HashSet<>();
    private boolean aborted;

    /** Creates an instance for the response to the request with which the context was received. */
    Enlistment(CoordinatorClient coordinators, TransactionContext context) {
        this.coordinators = coordinators;
        this.context = context;
        this.transaction = context.id();
        this.call = ContextState.of(context)
                .receivedCall()
                .orElseThrow(() -> new IllegalArgumentException("The context does not belong to a received call"));
    }

    /**
     * Enlists the members or aborts the transaction, as required before a response is sent.
     *
     * @param proven whether the caller would detect the loss of a header that lists the members
     * @return a problem if the response must not indicate success, because there is no guarantee that a commit would
     *     include the request's work
     */
    Optional<ProblemResponse> enlistOrAbort(boolean proven, List<BranchMember> members) {
        if (proven) {
            return Optional.empty();
        }
        boolean rejected = members.stream().anyMatch(member -> member.member().vote() == Vote.NO);
        if (rejected || context.isRollbackOnly()) {
            return abort();
        }
        return members.stream()
                .filter(member -> !isKnownToCaller(member) && !enlisted.contains(member.participant()))
                .flatMap(member -> enlist(member).stream())
                .findFirst();
    }

    /**
     * Returns whether the caller already knows the branch. Enlisting is then unnecessary, because the initiator's count
     * of responses must match the branch's count of calls (L8).
     */
    private boolean isKnownToCaller(BranchMember member) {
        return call.live(member.participant())
                .filter(known -> known.token().equals(member.member().token()))
                .isPresent();
    }

    /**
     * Enlists a branch with a call count of zero, since the initiator is not known to have seen a response from it. The
     * count in the commit request takes precedence, and the branch rejects a commit that provides none (L8).
     */
    private Optional<ProblemResponse> enlist(BranchMember branch) {
        Member member = branch.member();
        try {
            coordinators.enlist(transaction, member.withWork(member.token(), 0).withVote(null), requestDeadline());
            enlisted.add(branch.participant());
            return Optional.empty();
        } catch (RuntimeException e) {
            LOG.warn(
                    "Failed to enlist a branch, which will be rolled back: transaction={} branch={}: {}",
                    transaction,
                    member.participant(),
                    e.getMessage());
            return Optional.of(enlistmentFailure(member.participant(), e));
        }
    }

    private ProblemResponse enlistmentFailure(String participant, RuntimeException failure) {
        ProblemType type = failure instanceof CoordinatorRefusedException rejected
                ? rejected.type().orElse(ProblemType.NOT_READY)
                : ProblemType.NOT_READY;
        String detail = "The branch of " + participant + " could not be enlisted: " + failure.getMessage();
        return switch (type) {
            case NOT_ACTIVE, TRANSACTION_ABORTED, NOT_FOUND, EXPIRED -> transactionOver(failure.getMessage());
            case UNSUPPORTED_PROTOCOL -> rolledBack(type, detail);
            default -> rolledBack(ProblemType.NOT_READY, detail);
        };
    }

    private ProblemResponse transactionOver(@Nullable String detail) {
        return rolledBack(ProblemType.TRANSACTION_OVER, "The transaction ended before this call completed: " + detail);
    }

    private ProblemResponse rolledBack(ProblemType type, String detail) {
        String remedy = ". The changes of the call were rolled back. Abort the transaction and begin a new one.";
        return new ProblemResponse(type, detail + remedy, transaction);
    }

    /** Requests abort, at most once. Otherwise an initiator that misses the NO vote could commit other branches. */
    Optional<ProblemResponse> abort() {
        if (aborted) {
            return Optional.empty();
        }
        aborted = true;
        try {
            String message =
                    context.rollbackOnlyReason().map(Enlistment::describe).orElse("A branch was rolled back");
            List<Member> members = ContextState.of(context).answerMembers().stream()
                    .map(BranchMember::member)
                    .toList();
            Outcome outcome = ContextState.of(context).isDeadlockVictim()
                    ? coordinators.abortAsVictim(transaction, message, members, requestDeadline())
                    : coordinators.abort(transaction, message, members, requestDeadline());
            return outcome == Outcome.ABORTED ? Optional.empty() : Optional.of(transactionOver("it committed"));
        } catch (RuntimeException e) {
            LOG.warn("Failed to abort a rollback-only transaction: transaction={}: {}", transaction, e.getMessage());
            String detail = "The transaction is rollback-only, but the abort request failed: " + e.getMessage();
            return Optional.of(rolledBack(ProblemType.NOT_READY, detail));
        }
    }

    private static String describe(AbortReason reason) {
        String message = reason.message() == null ? reason.code().name() : reason.message();
        return reason.branch() == null ? message : reason.branch() + ": " + message;
    }

    private Deadline requestDeadline() {
        Duration left = context.timeLeft();
        return Deadline.in(left.compareTo(REQUEST_TIMEOUT) < 0 ? left : REQUEST_TIMEOUT);
    }
}
