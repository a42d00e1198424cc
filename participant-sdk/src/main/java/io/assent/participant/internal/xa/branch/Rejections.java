package io.assent.participant.internal.xa.branch;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.participant.Refusal;
import java.net.URI;
import org.jspecify.annotations.Nullable;

/** Creates the exceptions that the caller of a business method receives when a branch rejects its work. */
public final class Rejections {

    /** The reason for the abort if the transaction's deadline has ended work that was still running (rule P15). */
    public static final AbortReason TIMED_OUT =
            new AbortReason(AbortReason.Code.TIMEOUT, null, "the transaction timed out before the branch voted");

    private Rejections() {}

    static BranchRefusedException of(
            Refusal reason, TransactionId transaction, boolean timedOut, ResourceBranch resource) {
        return switch (reason) {
            case BRANCH_PREPARED ->
                new BranchRefusedException(
                        ProblemType.BRANCH_PREPARED,
                        transaction,
                        "The branch has already voted and accepts no more work. Send Assent-Prepare"
                                + " (LastCall.mark) only with the last call to this participant, and make all calls"
                                + " before the commit.");
            case TRANSACTION_OVER ->
                transactionOver(
                        transaction, timedOut ? "The transaction has timed out" : "The branch has already ended");
            case BRANCH_ELSEWHERE ->
                new BranchRefusedException(
                        ProblemType.BRANCH_ELSEWHERE,
                        transaction,
                        "Another connection holds this branch. Call the instance that handled the first call.");
            case BRANCH_LOST ->
                new BranchRefusedException(
                        ProblemType.BRANCH_LOST,
                        transaction,
                        "The changes of the earlier calls have been lost. Abort the transaction and begin a new one."
                                + " A branch that only reads also ends with a call that has Assent-Prepare"
                                + " (LastCall.mark), so send that only with the last call.");
            case UNAVAILABLE ->
                new BranchRefusedException(
                        ProblemType.NOT_READY,
                        transaction,
                        "The participant's database cannot open a branch at the moment. "
                                + resource.objection()
                                        .map(cause -> cause + ". ")
                                        .orElse("") + "Abort the transaction and retry later with a new one.");
        };
    }

    /** Returns the error for a call, such as a retry, whose branch is known to have rolled back. */
    public static BranchRefusedException rolledBack(TransactionId transaction, String reason) {
        return new BranchRefusedException(
                ProblemType.BRANCH_LOST,
                transaction,
                "The branch was rolled back after an earlier failure (" + reason
                        + "), so no further call can succeed. Abort the transaction and begin a new one.");
    }

    /** Returns the error for a branch that another instance holds. The caller's SDK resends the call there. */
    public static BranchRefusedException heldAt(TransactionId transaction, String endpoint) {
        URI holder = URI.create(endpoint);
        return new BranchRefusedException(
                ProblemType.BRANCH_ELSEWHERE,
                transaction,
                "The instance at " + endpoint
                        + " holds this branch. Retry the call there, or configure the load balancer to route"
                        + " all calls with the same Assent-Transaction header to one instance.",
                URI.create(holder.getScheme() + "://" + holder.getRawAuthority()));
    }

    /**
     * Returns the error for a branch that has this participant's ID, but belongs to a service with another database.
     * Unlike with {@link #heldAt}, the call must not be resent there.
     */
    public static BranchRefusedException duplicateId(TransactionId transaction, String participant, String endpoint) {
        return new BranchRefusedException(
                ProblemType.BRANCH_CONFLICT,
                transaction,
                "This service and the one at " + endpoint + " have different databases but the same participant ID \""
                        + participant + "\". Give one of them another assent.participant.id. Before that, let its"
                        + " transactions and sagas finish, stop it, and delete the row 'participant' from assent_meta.");
    }

    /** Returns the error for a reentrant call. Calls to a branch run serially, so it would block until the timeout. */
    public static BranchRefusedException waitsForItself(TransactionId transaction, String participant) {
        return new BranchRefusedException(
                ProblemType.BRANCH_WAITING,
                transaction,
                "The branch of " + participant + " would wait for itself. A local transaction of " + participant
                        + " is still open and made this call, directly or through other services. End that"
                        + " local transaction before the call: put @Transactional or @Branch on a method that"
                        + " only accesses the database, not on the one that calls other services.");
    }

    /** Returns the error for a transaction that accepts no more work. */
    public static BranchRefusedException transactionOver(@Nullable TransactionId transaction, String detail) {
        return new BranchRefusedException(
                ProblemType.TRANSACTION_OVER, transaction, detail + ". Abort the transaction and begin a new one.");
    }

    /** Returns the error for a query on a prepared branch, whose work no connection can see until it commits. */
    static BranchRefusedException unreadable(TransactionId transaction) {
        return new BranchRefusedException(
                ProblemType.BRANCH_PREPARED,
                transaction,
                "The branch is already prepared, so a query cannot see its changes. Read before the branch is prepared,"
                        + " or send Assent-Prepare only with a last call that does all of its reading in @Branch. Run"
                        + " independent work, such as an access log, with @Transactional(propagation = REQUIRES_NEW).");
    }
}
