package io.assent.participant.internal.http.coordinator;

import static io.assent.participant.internal.http.coordinator.MemberConverter.commitBranches;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.OutcomeUnknownException;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.internal.concurrent.Interrupts;
import io.assent.participant.internal.http.coordinator.CoordinatorHttp.Response;
import io.assent.participant.internal.http.coordinator.CoordinatorRetry.Limits;
import io.assent.participant.internal.http.coordinator.LocalParticipants.InlineCommit;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.AbortRequest;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.CommitBranch;
import io.assent.protocol.api.CommitRequest;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ReasonView;
import io.assent.protocol.api.TransactionView;
import io.assent.transport.RemoteText;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends commit and abort requests, and retries them until a coordinator reports the outcome. Such a request may take
 * effect without a response, so an expired deadline causes an {@link OutcomeUnknownException}.
 *
 * <p>An abort must not fail because of its optional details. If a coordinator rejects an abort request, the request is
 * repeated with fewer details: first without the mark of a deadlock victim, then also without the branches, and finally
 * without the message.
 *
 * @param coordinators the configured coordinators, for the message of that exception
 */
record OutcomeRequests(RequestRouter router, BatchSender batches, List<URI> coordinators) {

    /** The longest that one commit request waits at a coordinator. It is retried while the outcome is unknown. */
    private static final Duration COMMIT_WAIT = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(OutcomeRequests.class);

    /**
     * Commits the transaction.
     *
     * @param inline a branch of this service that may receive its COMMIT inside the response, or null
     */
    TransactionView commit(
            TransactionId transaction, List<Member> branches, @Nullable InlineCommit inline, Deadline until) {
        List<@Nullable CommitBranch> commitBranches = commitBranches(branches);
        TransactionView committed = callOrThrowUnknown(transaction, until, node -> {
            CommitRequest request =
                    new CommitRequest(commitBranches, null, commitWait(until).toString());
            try {
                return requireDecided(batches.send(node, BatchItems.commit(transaction, request), inline));
            } catch (CoordinatorRefusedException e) {
                throw translateRejectedCommit(transaction, e);
            }
        });
        if (awaitsAcknowledgements(committed)) {
            String committedInline = inline != null && inline.isAcknowledged() ? inline.participant() : null;
            warnOfWaitingBranches(committed, committedInline);
        }
        return committed;
    }

    private static boolean awaitsAcknowledgements(TransactionView committed) {
        return "COMMITTING".equals(committed.state()) || "PRE_COMMITTING".equals(committed.state());
    }

    /** Returns an exception that says whether the transaction has aborted or expired, or else the rejection itself. */
    private RuntimeException translateRejectedCommit(TransactionId transaction, CoordinatorRefusedException rejection) {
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
        return type == ProblemType.EXPIRED ? expired(transaction, rejection) : rejection;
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

    private OutcomeUnknownException expired(TransactionId transaction, CoordinatorRefusedException rejection) {
        return new OutcomeUnknownException(
                transaction,
                coordinators,
                "its record has expired on the coordinators, so an operator must check the participants' data",
                rejection);
    }

    /**
     * Warns about each branch that has not acknowledged its commit.
     *
     * @param committedInline a participant that needs no warning, because this service has committed its branch and
     *     only delays the acknowledgement, or null
     */
    private static void warnOfWaitingBranches(TransactionView committed, @Nullable String committedInline) {
        for (BranchView branch : committed.branches()) {
            if (!"COMMITTED".equals(branch.state()) && !branch.participant().equals(committedInline)) {
                LOG.warn(
                        "The transaction has committed, but a participant has not acknowledged that, and its changes may"
                                + " appear later: transaction={} participant={}",
                        committed.id(),
                        branch.participant());
            }
        }
    }

    private static Duration commitWait(Deadline until) {
        Duration left = until.left();
        return Duration.ofMillis(Math.max(1, (left.compareTo(COMMIT_WAIT) < 0 ? left : COMMIT_WAIT).toMillis()));
    }

    Outcome abort(TransactionId transaction, @Nullable String message, Deadline until) {
        try {
            return sendAbort(transaction, new AbortRequest(shorten(message)), until);
        } catch (CoordinatorRefusedException e) {
            if (message == null || e.type().orElse(null) != ProblemType.INVALID_REQUEST) {
                throw e;
            }
            // The coordinator may have a lower limit on the message's length than the default.
            return sendAbort(transaction, new AbortRequest(null), until);
        }
    }

    Outcome abort(TransactionId transaction, @Nullable String message, List<Member> branches, Deadline until) {
        try {
            return sendAbort(transaction, new AbortRequest(shorten(message), commitBranches(branches)), until);
        } catch (CoordinatorRefusedException e) {
            // One of the branches may be invalid. Abort without them.
            return abort(transaction, message, until);
        }
    }

    Outcome abortAsVictim(TransactionId transaction, @Nullable String message, List<Member> branches, Deadline until) {
        try {
            AbortRequest request = new AbortRequest(shorten(message), commitBranches(branches), /* deadlock= */ true);
            return sendAbort(transaction, request, until);
        } catch (CoordinatorRefusedException e) {
            return abort(transaction, message, until);
        }
    }

    /**
     * Shortens the message, because that of an exception can exceed the coordinator's default limit of 1,024
     * characters.
     */
    private static @Nullable String shorten(@Nullable String message) {
        return message == null ? null : RemoteText.abbreviate(message, 1_000);
    }

    private Outcome sendAbort(TransactionId transaction, AbortRequest request, Deadline until) {
        return callOrThrowUnknown(transaction, until, node -> {
            try {
                return requireDecided(batches.send(node, BatchItems.abort(transaction, request)))
                        .withBody(Outcome.ABORTED);
            } catch (CoordinatorRefusedException e) {
                ProblemType type = e.type().orElse(null);
                if (type == ProblemType.ALREADY_COMMITTED) {
                    return Response.of(Outcome.COMMITTED);
                }
                throw type == ProblemType.EXPIRED ? expired(transaction, e) : e;
            }
        });
    }

    /**
     * Returns the response if it has an outcome, and otherwise throws so that the request is retried. A coordinator
     * whose wait has expired responds with 202 and no outcome.
     */
    private static Response<TransactionView> requireDecided(Response<TransactionView> response) {
        if (response.body().outcome() == null) {
            throw NoResponseException.pending("the transaction is not decided yet");
        }
        return response;
    }

    private <T> T callOrThrowUnknown(TransactionId transaction, Deadline until, Function<URI, Response<T>> request) {
        try {
            return Interrupts.postponed(() -> router.call(transaction.group(), Limits.until(until), request));
        } catch (NoResponseException e) {
            throw new OutcomeUnknownException(
                    transaction,
                    coordinators,
                    "no coordinator reported it in time (last error: " + e.getMessage() + ")",
                    e);
        }
    }
}
