package io.assent.participant.internal.transaction;

import io.assent.participant.BranchField;
import io.assent.participant.BranchMember;
import io.assent.participant.ContextState;
import io.assent.participant.LocalBranches;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.FailedCall;
import io.assent.participant.internal.context.OptionalWork;
import io.assent.participant.internal.http.InterceptedResponse;
import io.assent.participant.internal.http.ProblemResponse;
import io.assent.participant.internal.http.RejectedWork;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.Headers;
import io.assent.protocol.wire.AbortLabel;
import io.assent.protocol.wire.HeaderValues;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;

/**
 * A response wrapper that reports the branches of a transactional request in the {@code Assent-Branch} header.
 *
 * <p>The header is set just before the first byte can be sent, when the request's work is complete. The wrapper also
 * ensures that a commit cannot miss the branches if the header is lost in transit. If that cannot be guaranteed, it
 * replaces the response with an error. If more work is done after the response has been committed, it aborts the
 * transaction.
 *
 * <p>This class is thread-safe, because the body may be written by a thread other than the request thread.
 */
final class BranchReportingResponse extends InterceptedResponse {

    /** The status of a response that has not been produced yet. */
    static final int UNKNOWN_STATUS = 0;

    private final HttpServletRequest request;
    private final TransactionContext context;
    private final ContextState state;
    private final LocalBranches local;
    private final Enlistment enlistment;
    private final @Nullable ReleasedCallers releasedCallers;

    /**
     * Whether the caller has asked for the list of branches to end with the item {@code end}. That tells a call without
     * branches from one whose headers a gateway has removed, and carries parameters about the whole call.
     */
    private final boolean expectsEndMarker;

    private final ReentrantLock lock = new ReentrantLock();

    /** The {@link #stableValue} when the header was last set, or null if it has not been set. */
    private @Nullable String reportedValue;

    /** The parameters of {@code end} that {@link ReleasedCallers} need, or null until they are known. */
    private @Nullable String endParameters;

    /** Whether the work of a failed optional call was undone or kept, or null if the response reports neither. */
    private OptionalWork.@Nullable Result optionalResult;

    /** Whether an error has replaced the application's response, whose body is then discarded. */
    private boolean replaced;

    private SerializedMembers serialized = new SerializedMembers(List.of(), null, "");

    /** The last result of {@link #serialize}, which runs in every operation that can send the headers. */
    private record SerializedMembers(
            List<BranchMember> members, @Nullable AbortReason reason, String value) {}

    BranchReportingResponse(
            HttpServletRequest request,
            HttpServletResponse response,
            TransactionContext context,
            LocalBranches local,
            Enlistment enlistment,
            @Nullable ReleasedCallers releasedCallers) {
        super(response);
        this.request = request;
        this.context = context;
        this.state = ContextState.of(context);
        this.local = local;
        this.enlistment = enlistment;
        this.releasedCallers = releasedCallers;
        this.expectsEndMarker = request.getHeader(Headers.PATH) != null;
    }

    @Override
    public void reset() {
        lock.lock();
        try {
            super.reset();
            reportedValue = null;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Sets the header, or verifies that the header already sent is still accurate. Also called when the request ends.
     *
     * @param status the response status, or {@link #UNKNOWN_STATUS}
     */
    @Override
    protected boolean beforeSending(int status) throws IOException {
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

    private void reportChanges(int status) throws IOException {
        finishWork(status);
        if (endParameters == null) {
            endParameters = releasedCallers == null ? "" : releasedCallers.parametersFor(request);
        }
        List<BranchMember> members = membersOrAbortIfTooMany();
        if (isCommitted()) {
            abortUnlessStillAccurate(status, members);
            return;
        }
        Optional<ProblemResponse> problem = enlistOrAbort(status, members);
        if (problem.isPresent()) {
            rollBackAndReject(status, problem.get());
        } else {
            setBranchHeader(status, members);
        }
    }

    /** Takes the steps that can still change the branches' votes, or mark the transaction rollback-only. */
    private void finishWork(int status) {
        if (status != UNKNOWN_STATUS) {
            state.rejectCallsInFlight();
        }
        state.incoming().rejection().ifPresent(message -> RejectedWork.onRaised(request, message));
        if (!isError(status)) {
            // An exception handler may have turned rejected work into a success, which must not commit.
            RejectedWork.escaped(request).ifPresent(state::abort);
        }
        state.incoming().optionalWork().ifPresent(work -> keepOrUndo(work, status));
        state.prepareAnswer();
    }

    /** {@link #UNKNOWN_STATUS} is not an error, because the response may still indicate success. */
    private static boolean isError(int status) {
        return status >= SC_BAD_REQUEST;
    }

    /** Aborts if the request has done work after its header was sent, because the caller would commit without it. */
    private void abortUnlessStillAccurate(int status, List<BranchMember> members) {
        if (stableValue(members).equals(reportedValue)) {
            // The header is accurate, but the coordinators may still have to learn of an enlistment or an abort.
            Optional<ProblemResponse> problem = enlistOrAbort(status, members);
            if (problem.isEmpty()) {
                return;
            }
        }
        state.abort("the response was committed before the request's work had finished");
        enlistment.abort(abortMessage(status));
    }

    /** Informs the coordinators, and returns a problem if the response must not indicate success. */
    private Optional<ProblemResponse> enlistOrAbort(int status, List<BranchMember> members) {
        if (context.isRollbackOnly()
                || members.stream().anyMatch(branch -> branch.member().vote() == Vote.NO)) {
            return enlistment.abort(abortMessage(status));
        }
        // A call that is undone has left no work that a commit could miss.
        return optionalResult == OptionalWork.Result.UNDONE ? Optional.empty() : enlistment.complete();
    }

    /** Names the first failure, which is that of a call to another service or else this service's own. */
    private String abortMessage(int status) {
        Optional<AbortReason> reason = context.rollbackOnlyReason();
        Optional<FailedCall> call = state.outgoing().causeOfAbort(RejectedWork.handlerFailure(request));
        String service = failedService(reason);
        String failure = isError(status) ? String.valueOf(status) : "rollback-only";
        AbortLabel label = call.map(FailedCall::label).orElseGet(() -> new AbortLabel(service, failure));
        String explanation = call.map(FailedCall::explanation)
                .or(() -> reason.map(AbortReason::message))
                .orElse("A branch was rolled back");
        return label.before(explanation);
    }

    /** Returns the participant that the reason names, or else this service's participant ID or address. */
    private String failedService(Optional<AbortReason> reason) {
        return reason.map(AbortReason::branch)
                .or(() -> state.ownMembers().stream().findFirst().map(BranchMember::participant))
                .orElseGet(() -> request.getServerName() + ":" + request.getServerPort());
    }

    /**
     * Keeps or undoes the work of an optional call, which its caller can commit without. The status that the caller sees
     * decides, even if the request fails after sending it.
     */
    private void keepOrUndo(OptionalWork work, int status) {
        int statusForCaller = isCommitted() ? getStatus() : status;
        if (!isError(statusForCaller)) {
            work.beforeSuccess();
        } else if (HeaderValues.TRUE.equals(request.getHeader(Headers.UNDO))) {
            optionalResult = work.beforeError();
        } else {
            keepDespiteError(work);
        }
    }

    /**
     * Without {@code Assent-Undo}, work that has succeeded commits despite the error status, as a recorded decline
     * must. The work is undone only if a part of it has failed, and only then does the header report a result.
     */
    private void keepDespiteError(OptionalWork work) {
        work.keep();
        OptionalWork.Result result = work.beforeError();
        optionalResult = result == OptionalWork.Result.UNDONE ? result : null;
    }

    private void setBranchHeader(int status, List<BranchMember> members) {
        String value = stableValue(members);
        if (!value.isEmpty()) {
            // Callers of earlier releases retry after 429 only if the header is exactly the end marker.
            boolean onlyEndMarker = members.isEmpty() && status == HttpStatus.TOO_MANY_REQUESTS.value();
            setHeader(
                    Headers.BRANCH,
                    onlyEndMarker ? BranchField.ended("") : withRejection(status, withUnchanged(value)));
        }
        if (!members.isEmpty()) {
            setHeader(HttpHeaders.CACHE_CONTROL, "no-store");
        }
        reportedValue = value;
    }

    /** Explains rejected work to the caller, even if an exception handler has written a body that does not. */
    private String withRejection(int status, String value) {
        return RejectedWork.escaped(request)
                .filter(message -> expectsEndMarker && status >= SC_INTERNAL_SERVER_ERROR)
                .map(message -> BranchField.withRejection(value, message))
                .orElse(value);
    }

    /** Tells the caller if a query has used no changes, so that a service in a chain need not enlist its branches. */
    private String withUnchanged(String value) {
        return expectsEndMarker && isQueryWithoutChanges() ? BranchField.unchanged(value) : value;
    }

    private boolean isQueryWithoutChanges() {
        return state.incoming().isQuery()
                && !state.outgoing().mayHaveUsedChanges()
                && state.branchesWithChanges().isEmpty();
    }

    /** Rolls back work whose commit cannot be guaranteed, and ensures that the response is an error. */
    private void rollBackAndReject(int status, ProblemResponse problem) throws IOException {
        local.rollBack(context);
        state.abort(problem.detail());
        if (isError(status)) {
            setBranchHeader(status, membersOrAbortIfTooMany()); // The application's own error response can stay.
            return;
        }
        super.reset();
        setBranchHeader(status, membersOrAbortIfTooMany());
        problem.write(request, (HttpServletResponse) getResponse());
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
        if (!isCommitted()) {
            setStatus(SC_INTERNAL_SERVER_ERROR);
        }
        List<BranchMember> own = state.ownMembers();
        return own.isEmpty() ? List.of() : List.of(own.getFirst().withVote(Vote.NO));
    }

    /**
     * Returns the part of the header that must not change after it has been sent. {@link #setBranchHeader} adds the
     * parameters for rejected work and for a query without changes.
     */
    private String stableValue(List<BranchMember> members) {
        String value = serialize(members);
        String list = expectsEndMarker ? BranchField.ended(value) : value;
        // The caller needs the result of an optional call only if there is work that the transaction can still commit.
        if (optionalResult != null && !members.isEmpty() && !context.isRollbackOnly()) {
            list = BranchField.withResult(list, optionalResult);
        }
        TransactionId transaction = context.idIfBegun().orElseThrow(); // The context may have ended.
        return list.isEmpty() ? "" : BranchField.withSubject(list, transaction) + Objects.toString(endParameters, "");
    }

    private String serialize(List<BranchMember> members) {
        AbortReason reason = context.rollbackOnlyReason().orElse(null);
        if (!members.equals(serialized.members) || !Objects.equals(reason, serialized.reason)) {
            serialized = new SerializedMembers(List.copyOf(members), reason, BranchField.write(members, reason));
        }
        return serialized.value;
    }
}
