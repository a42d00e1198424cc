package io.assent.participant.internal.transaction;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.CallStatus;
import io.assent.participant.internal.call.Problem;
import io.assent.participant.internal.call.ServedCall;
import io.assent.participant.internal.context.FailedCall;
import io.assent.participant.internal.context.OptionalWork;
import io.assent.participant.internal.state.BranchField;
import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.Headers;
import io.assent.protocol.wire.AbortLabel;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Reports the branches of a call in a transaction, in the {@code Assent-Branch} header of its response. Each branch in
 * that header is called a <i>member</i>.
 *
 * <p>The header is set just before the response can be sent, when the call's work should be complete. If the call does
 * more work after its response has been committed, this class aborts the transaction.
 *
 * <p>The header can be lost in transit, and the transaction could then commit without the branches. This class
 * therefore also makes them known to the coordinators, through an {@link Enlistment}. If that fails, it rolls back the
 * work and replaces a successful response with an error.
 *
 * <p>This class is thread-safe, because the response may be written by a thread other than the handler's.
 */
public final class BranchReport {

    private final ServedCall call;
    private final TransactionContext context;
    private final ContextState state;
    private final LocalBranches local;
    private final Enlistment enlistment;

    /**
     * Whether the caller has asked for the list of branches to end with the <i>end marker</i>, the item {@code end}.
     * The marker lets the caller distinguish a response without branches from one whose header a gateway has removed.
     * It also carries the parameters that describe the whole call.
     */
    private final boolean expectsEndMarker;

    private final ReentrantLock lock = new ReentrantLock();

    /** The {@link #stableValue} when the header was last set, or null if it has not been set. */
    private @Nullable String reportedValue;

    /**
     * Whether the work of a failed optional call (one that the caller can commit without) was undone or kept, or null
     * if the response reports neither.
     */
    private OptionalWork.@Nullable Result optionalResult;

    /** Whether an error has replaced the application's response, whose body is then discarded. */
    private boolean replaced;

    private SerializedMembers serialized = new SerializedMembers(List.of(), null, "");

    /** The last result of {@link #serialize}, which runs in every operation that can send the headers. */
    private record SerializedMembers(
            List<BranchMember> members, @Nullable AbortReason reason, String value) {}

    BranchReport(ServedCall call, TransactionContext context, LocalBranches local, Enlistment enlistment) {
        this.call = call;
        this.context = context;
        this.state = ContextState.of(context);
        this.local = local;
        this.enlistment = enlistment;
        this.expectsEndMarker = call.headers().has(Headers.PATH);
    }

    /** Discards the response that has been produced so far, including the header. */
    public void reset() {
        lock.lock();
        try {
            call.reset();
            reportedValue = null;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Sets the header, or verifies that the header already sent is still accurate. An adapter calls this before each
     * operation that can send the response, and when the handler has ended.
     *
     * @return false if an error has replaced the application's response
     */
    public boolean beforeSending(CallStatus status) throws IOException {
        lock.lock();
        try {
            if (!replaced) {
                reportChanges(status);
            }
            return !replaced;
        } finally {
            lock.unlock();
        }
    }

    private void reportChanges(CallStatus status) throws IOException {
        finishWork(status);
        List<BranchMember> members = membersOrAbortIfTooMany();
        if (call.isCommitted()) {
            abortUnlessStillAccurate(status, members);
            return;
        }
        Optional<Problem> problem = enlistOrAbort(status, members);
        if (problem.isPresent()) {
            rollBackAndReject(status, problem.get());
        } else {
            setBranchHeader(status, members);
        }
    }

    /** Takes the steps that can still change the branches' votes, or mark the transaction rollback-only. */
    private void finishWork(CallStatus status) {
        if (status.kind() != CallStatus.Kind.UNDECIDED) {
            state.outgoing().abortIfInFlight();
        }
        state.incoming().rejection().ifPresent(message -> call.rejectedWork().onRaised(message));
        if (!status.isError()) {
            // The application may have turned rejected work into a success, which must not commit without that work.
            Optional<String> caught =
                    call.isCommitted() ? Optional.empty() : state.incoming().rejection();
            call.rejectedWork().escaped().or(() -> caught).ifPresent(state::abort);
        }
        state.incoming().optionalWork().ifPresent(work -> keepOrUndo(work, status));
        state.prepareAnswer();
    }

    /** Aborts if the request has done work after its header was sent, because the caller would commit without it. */
    private void abortUnlessStillAccurate(CallStatus status, List<BranchMember> members) {
        if (stableValue(members).equals(reportedValue)) {
            // The header is accurate, but the coordinators may still have to learn of an enlistment or an abort.
            Optional<Problem> problem = enlistOrAbort(status, members);
            if (problem.isEmpty()) {
                return;
            }
        }
        state.abort("the response was committed before the request's work had finished");
        enlistment.abort(abortMessage(status));
    }

    /**
     * Asks the coordinators to abort if the transaction cannot commit, and otherwise enlists the branches. Returns a
     * problem if that fails, in which case the response must not indicate success.
     */
    private Optional<Problem> enlistOrAbort(CallStatus status, List<BranchMember> members) {
        if (context.isRollbackOnly()
                || members.stream().anyMatch(branch -> branch.member().vote() == Vote.NO)) {
            return enlistment.abort(abortMessage(status));
        }
        // A call that is undone has left no work that a commit could miss.
        return optionalResult == OptionalWork.Result.UNDONE ? Optional.empty() : enlistment.complete();
    }

    /**
     * Returns the message for the abort request. It names the failed call to another service that has caused the abort,
     * or else this service's own failure.
     */
    private String abortMessage(CallStatus status) {
        Optional<AbortReason> reason = context.rollbackOnlyReason();
        Optional<FailedCall> cause =
                state.outgoing().causeOfAbort(call.rejectedWork().handlerFailure());
        String service = failedService(reason);
        String failure = status.isError() ? status.text() : "rollback-only";
        AbortLabel label = cause.map(FailedCall::label).orElseGet(() -> new AbortLabel(service, failure));
        String explanation = cause.map(FailedCall::explanation)
                .or(() -> reason.map(AbortReason::message))
                .orElse("A branch was rolled back");
        return label.before(explanation);
    }

    /** Returns the participant that the reason names, or else this service's participant ID or address. */
    private String failedService(Optional<AbortReason> reason) {
        return reason.map(AbortReason::branch)
                .or(() -> state.ownMembers().stream().findFirst().map(BranchMember::participant))
                .orElseGet(call::address);
    }

    /**
     * Keeps or undoes the work of an optional call, according to the status that the caller sees. Once a status has
     * been sent, it applies even if the request fails afterwards.
     */
    private void keepOrUndo(OptionalWork work, CallStatus status) {
        CallStatus statusForCaller = call.isCommitted() ? call.status() : status;
        if (!statusForCaller.isError()) {
            work.beforeSuccess();
        } else if (call.headers().isTrue(Headers.UNDO)) {
            optionalResult = work.beforeError();
        } else {
            keepDespiteError(work);
        }
    }

    /**
     * Handles an error response to an optional call without {@code Assent-Undo}. Work that has succeeded is kept,
     * because the application may have stored its refusal, such as a declined payment. The work is undone only if a
     * part of it has failed, and only then does the header report a result.
     */
    private void keepDespiteError(OptionalWork work) {
        work.keepUnlessFailed();
        OptionalWork.Result result = work.beforeError();
        optionalResult = result == OptionalWork.Result.UNDONE ? result : null;
    }

    private void setBranchHeader(CallStatus status, List<BranchMember> members) {
        String value = stableValue(members);
        if (!value.isEmpty()) {
            call.setHeader(Headers.BRANCH, withRejection(status, withUnchanged(value)));
        }
        if (!members.isEmpty()) {
            call.preventCaching();
        }
        reportedValue = value;
    }

    /** Explains rejected work to the caller, even if an exception handler has written a body that does not. */
    private String withRejection(CallStatus status, String value) {
        return call.rejectedWork()
                .escaped()
                .filter(message -> expectsEndMarker && status.isFailure())
                .map(message -> BranchField.withRejection(value, message))
                .orElse(value);
    }

    /**
     * Adds the parameter {@code unchanged} if the request is declared to change nothing, and none of the branches that
     * it has used has changes. A caller that is itself a called service need not enlist the reported branches if every
     * one of its calls has received this parameter (rule L9).
     */
    private String withUnchanged(String value) {
        return expectsEndMarker && isQueryWithoutChanges() ? BranchField.unchanged(value) : value;
    }

    private boolean isQueryWithoutChanges() {
        return state.incoming().isQuery()
                && !state.outgoing().mayHaveUsedChanges()
                && state.branchesWithChanges().isEmpty();
    }

    /** Rolls back work whose commit cannot be guaranteed, and ensures that the response is an error. */
    private void rollBackAndReject(CallStatus status, Problem problem) throws IOException {
        local.rollBack(context);
        state.abort(problem.detail());
        if (status.isError()) {
            setBranchHeader(status, membersOrAbortIfTooMany()); // The application's own error response can stay.
            return;
        }
        call.reset();
        setBranchHeader(status, membersOrAbortIfTooMany());
        call.reject(problem);
        replaced = true;
    }

    /**
     * Returns the members to report. If the list is too long, marks the transaction rollback-only and returns only the
     * first of this service's own members, if any, with a NO vote.
     */
    private List<BranchMember> membersOrAbortIfTooMany() {
        List<BranchMember> members = state.answerMembers();
        if (stableValue(members).length() <= BranchField.BRANCH_LIMIT) {
            return members;
        }
        context.setRollbackOnly("The call involved too many branches: their list exceeds 6 KiB");
        if (!call.isCommitted()) {
            call.fail();
        }
        List<BranchMember> own = state.ownMembers();
        return own.isEmpty() ? List.of() : List.of(own.getFirst().withVote(Vote.NO));
    }

    /**
     * Returns the part of the header that must not change after it has been sent. It excludes the parameters of
     * {@link #withRejection} and {@link #withUnchanged}.
     */
    private String stableValue(List<BranchMember> members) {
        String value = serialize(members);
        String list = expectsEndMarker ? BranchField.ended(value) : value;
        // The caller needs the result of an optional call only if there is work that the transaction can still commit.
        if (optionalResult != null && !members.isEmpty() && !context.isRollbackOnly()) {
            list = BranchField.withResult(list, optionalResult);
        }
        // Unlike id(), idIfBegun() also works after the context has ended.
        TransactionId transaction = context.idIfBegun().orElseThrow();
        return list.isEmpty() ? "" : BranchField.withSubject(list, transaction);
    }

    private String serialize(List<BranchMember> members) {
        AbortReason reason = context.rollbackOnlyReason().orElse(null);
        if (!members.equals(serialized.members) || !Objects.equals(reason, serialized.reason)) {
            serialized = new SerializedMembers(List.copyOf(members), reason, BranchField.write(members, reason));
        }
        return serialized.value;
    }
}
