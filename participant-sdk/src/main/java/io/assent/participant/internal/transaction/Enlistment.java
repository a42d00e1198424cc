package io.assent.participant.internal.transaction;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.Problem;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.ReceivedCall;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.ProblemType;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prevents a transaction from committing without the work of one received call (rule L9). The call's response may be
 * lost, or stripped of its branch header. The initiator would then not list the call's branches in its commit request.
 * If a retry of the call reported success, only half of the transaction would commit.
 *
 * <p>Before the response is sent, {@link BranchReport} therefore <em>enlists</em> the branches, which makes
 * them known to the coordinators. If one of the branches has rolled back, it aborts the transaction instead. Only
 * {@link #start} may be called concurrently with the other methods.
 */
final class Enlistment {

    /** Long enough for an election and the start of a response, but short enough that the caller keeps waiting. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

    /** When this many threads are busy, the thread that serves the call sends the enlistment request itself. */
    private static final int MAX_THREADS = 64;

    private static final Logger LOG = LoggerFactory.getLogger(Enlistment.class);

    private final CoordinatorClient coordinators;
    private final TransactionContext context;
    private final TransactionId transaction;
    private final ReceivedCall call;
    private final Executor threads;

    /** The enlistment requests by participant ID. {@link #complete} runs a request that the executor has discarded. */
    private final Map<String, FutureTask<BranchView>> requests = new ConcurrentHashMap<>();

    private boolean aborted;

    /** Creates an instance for the response to the request with which the context was received. */
    Enlistment(CoordinatorClient coordinators, TransactionContext context, Executor threads) {
        this.coordinators = coordinators;
        this.threads = threads;
        this.context = context;
        this.transaction = context.id();
        this.call = ContextState.of(context)
                .receivedCall()
                .orElseThrow(() -> new IllegalArgumentException("The context does not belong to a received call"));
    }

    /**
     * Creates the executor for {@link #start}. The executor discards a task unless a thread is free. It uses platform
     * threads, because a virtual thread could starve while the application's requests pin all carrier threads.
     */
    static ExecutorService newExecutor() {
        return new ThreadPoolExecutor(
                0,
                MAX_THREADS,
                10,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                BackgroundThreads.platform("assent-enlistment-"),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    /** Starts to enlist a branch without waiting, so that the round trip overlaps the work of the call. */
    void start(Member branch) {
        if (!isKnownToCaller(branch) && !requests.containsKey(branch.participant())) {
            threads.execute(requestFor(branch));
        }
    }

    /**
     * Enlists every branch whose changes the response may depend on, and waits for that.
     *
     * @return a problem if the response must not indicate success, because a commit could miss those changes
     */
    Optional<Problem> complete() {
        List<Member> branches = ContextState.of(context).branchesWithChanges().stream()
                .filter(branch -> !isKnownToCaller(branch))
                .toList();
        // A request that has failed earlier is sent again, because the coordinators may be available by now.
        requests.values().removeIf(request -> request.state() == Future.State.FAILED);
        // This thread enlists the first branch itself, while other threads enlist the rest.
        branches.stream().skip(1).forEach(this::start);
        for (Member branch : branches) {
            Throwable failure = runOrAwait(requestFor(branch));
            if (failure != null) {
                LOG.warn(
                        "Failed to enlist a branch, which will be rolled back: transaction={} branch={}: {}",
                        transaction,
                        branch.participant(),
                        failure.getMessage());
                return Optional.of(enlistmentFailure(branch.participant(), failure));
            }
        }
        return Optional.empty();
    }

    /**
     * Returns whether the caller already knows the branch, which then need not be enlisted. If the response is lost,
     * the initiator counts fewer responses than the branch has executed calls, and the branch votes NO (L8).
     */
    private boolean isKnownToCaller(Member branch) {
        return call.live(branch.participant())
                .filter(known -> known.token().equals(branch.token()))
                .isPresent();
    }

    /**
     * Returns the branch's enlistment request. If there is none, this method creates one but does not start it.
     *
     * <p>The request has a call count of zero, since the initiator is not known to have seen a response from the
     * branch. A count in the commit request replaces that zero. Without one, the count does not match the branch's
     * calls, and the branch rejects the commit (L8).
     */
    private FutureTask<BranchView> requestFor(Member branch) {
        Member unseen = branch.withWork(branch.token(), 0).withVote(null);
        return requests.computeIfAbsent(branch.participant(), participant -> new FutureTask<>(() -> enlist(unseen)));
    }

    private BranchView enlist(Member branch) {
        BranchView enlisted = coordinators.enlist(transaction, branch, requestDeadline());
        LOG.debug("Branch enlisted: transaction={} participant={}", transaction, branch.participant());
        return enlisted;
    }

    /**
     * Runs the request on this thread, or waits for the thread that has started it. Its own deadline limits the wait.
     *
     * @return the request's failure, or null if it has succeeded
     */
    private static @Nullable Throwable runOrAwait(FutureTask<BranchView> request) {
        try {
            request.run(); // Does nothing if the request is running or has completed.
            request.get();
            return null;
        } catch (ExecutionException e) {
            return e.getCause();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new InterruptedException("the thread was interrupted");
        }
    }

    private Problem enlistmentFailure(String participant, Throwable failure) {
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

    private Problem transactionOver(@Nullable String detail) {
        return rolledBack(ProblemType.TRANSACTION_OVER, "The transaction ended before this call completed: " + detail);
    }

    private Problem rolledBack(ProblemType type, String detail) {
        String remedy = ". The changes of the call were rolled back. Abort the transaction and begin a new one.";
        return new Problem(type, detail + remedy, transaction);
    }

    /**
     * Asks the coordinators to abort, because an initiator that misses the NO vote could commit the other branches.
     * Only the first invocation of this method sends a request.
     *
     * @return a problem if that request has failed, or if the transaction has already committed
     */
    Optional<Problem> abort(String message) {
        if (aborted) {
            return Optional.empty();
        }
        aborted = true;
        try {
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

    private Deadline requestDeadline() {
        Duration left = context.timeLeft();
        return Deadline.in(left.compareTo(REQUEST_TIMEOUT) < 0 ? left : REQUEST_TIMEOUT);
    }
}
