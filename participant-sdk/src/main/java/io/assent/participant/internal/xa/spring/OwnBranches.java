package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import io.assent.participant.internal.concurrent.Interrupts;
import io.assent.participant.internal.jdbc.OrmSupport;
import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.KeyTable;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.participant.internal.xa.branch.BranchRead;
import io.assent.participant.internal.xa.spring.ThreadScope.EntryPoint;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * The {@link LocalBranches} of a service that is a participant. The servlet filter and the initiator use it to let a
 * thread work in the service's branches, and to roll those branches back. The initiator also uses it to prepare them.
 * The service has one participant for each of its databases, and each method here applies to all of them.
 *
 * @param manager provides the transaction manager whose request-scoped resources {@link #enter} suspends
 * @param admission limits the number of request threads that initiate transactions, for {@link #admitInitiator}
 * @param parallelPrepare whether the leading coordinator may prepare the initiator's branches together with those of
 *     the called services, instead of the initiator preparing them first
 */
public record OwnBranches(
        UnitOfWorkTracker units,
        Supplier<@Nullable PlatformTransactionManager> manager,
        OrmSupport orm,
        Function<Duration, Scope> admission,
        boolean parallelPrepare,
        KeyTable keys)
        implements LocalBranches {

    private static final Logger LOG = LoggerFactory.getLogger(OwnBranches.class);

    @Override
    public Optional<Scope> acceptCall(TransactionContext context) {
        List<XaParticipant> all = units.participants().all();
        boolean holdsBranch =
                all.stream().anyMatch(participant -> participant.workIn(context).isPresent());
        if (!holdsBranch) {
            all.forEach(participant -> participant.rejectIfHeldElsewhere(context));
        }
        // The call is registered before the check for a shutdown. A shutdown that begins after the check therefore
        // waits for the call.
        all.forEach(participant -> participant.drain().register(context));
        Scope registration =
                () -> all.forEach(participant -> participant.drain().release(context));
        // An instance that is shutting down still serves the calls of a transaction whose branch it holds.
        if (holdsBranch || !isShuttingDown()) {
            return Optional.of(registration);
        }
        registration.close();
        return Optional.empty();
    }

    private boolean isShuttingDown() {
        return units.participants().all().stream()
                .anyMatch(participant -> participant.drain().hasBegun());
    }

    @Override
    public Scope admitInitiator(Duration timeout) {
        return admission.apply(timeout);
    }

    @Override
    public Scope enterRequest(TransactionContext context, BooleanSupplier responseCommitted) {
        return units.enterRequest(context, responseCommitted)::close;
    }

    @Override
    public Scope join(TransactionContext context) {
        // A thread that has only received the context from another thread must not gain access to the branch.
        boolean threadMayUseBranch = units.hasEntered(context);
        return threadMayUseBranch ? enter(context) : () -> {};
    }

    /**
     * Prepares the thread for a {@code @DistributedTransactional} method, or for the initiator's callbacks after it.
     * Each local transaction then becomes a unit of work, and the request's persistence context is set aside. Closing
     * the result does the following, in this order:
     *
     * <ol>
     *   <li>It checks that no entity was modified and never saved, if this is the outermost such method.
     *   <li>It leaves the method's scope, which rolls back any Spring transaction that was left open.
     *   <li>It restores the request's persistence context. This comes last, because a transaction that was left open
     *       would still have its own persistence context bound to the thread.
     * </ol>
     */
    @Override
    public Scope enter(TransactionContext context) {
        boolean isOutermost = !isInsideMethodOrUnit(context);
        RequestResources request = new RequestResources(manager.get(), orm);
        TransactionContext.Scope methodScope = units.enterMethod(context);
        TransactionContext.Scope entityWatch = () -> {};
        try {
            if (isOutermost) {
                entityWatch = orm.watchEntities(context, requestSessionToWatch(context, request));
            }
            TransactionContext.Scope requestSuspension = request.suspend();
            return closingInOrder(closingInOrder(entityWatch, methodScope), requestSuspension);
        } catch (RuntimeException | Error failure) {
            closingInOrder(entityWatch, methodScope).close();
            throw failure;
        }
    }

    private boolean isInsideMethodOrUnit(TransactionContext context) {
        return units.entryInto(context) == EntryPoint.METHOD
                || units.innermost().isPresent();
    }

    /**
     * Returns the request's persistence context if its entities have yet to be checked, or else null.
     *
     * <p>An initiator calls {@link #enter} before its method, when no callbacks are registered yet, and again to run
     * the callbacks that the method has registered. Registered callbacks therefore show that the method has ended, and
     * the request's entities were checked at that point.
     */
    private static @Nullable Object requestSessionToWatch(TransactionContext context, RequestResources request) {
        boolean methodHasEnded = !ContextState.of(context).synchronizations().isEmpty();
        return methodHasEnded ? null : request.idle();
    }

    /** Returns a scope that closes the first scope, and then the second even if the first has thrown. */
    private static Scope closingInOrder(TransactionContext.Scope first, TransactionContext.Scope second) {
        return () -> {
            try (second) {
                first.close();
            }
        };
    }

    @Override
    public List<BranchMember> prepare(TransactionContext context) {
        // During a shutdown, the branches are prepared here. The web server might refuse the leader's PREPARE, which
        // would abort the transaction of a running request.
        boolean leftToLeader = parallelPrepare && leaderMustSendPrepare(context) && !isShuttingDown();
        Function<OwnMember, Optional<BranchMember>> forCommit =
                leftToLeader ? OwnMember::leaveToLeader : OwnMember::prepareForCommit;
        return Interrupts.postponed(() -> units.participants().all().stream()
                .flatMap(participant -> forCommit.apply(participant.memberIn(context)).stream())
                .toList());
    }

    /**
     * Returns whether a called service has yet to vote. If all have voted, preparing the service's own branches here
     * saves a round of messages.
     */
    private static boolean leaderMustSendPrepare(TransactionContext context) {
        return ContextState.of(context).commitMembers().stream().anyMatch(member -> member.vote() == null);
    }

    @Override
    public void expectCommit(TransactionId transaction, String participant) {
        for (XaParticipant own : units.participants().all()) {
            if (own.id().equals(participant)) {
                own.expectCommit(transaction);
            }
        }
    }

    @Override
    public boolean storeKey(TransactionContext context, KeyTable.Row row) {
        XaParticipant main = units.participants().main().orElseThrow();
        try (BranchRead branch = main.beginOwnChange(context).orElse(null)) {
            return branch == null
                    ? keys.insert(row, null)
                    : branch.tryChange(() -> keys.insert(row, branch.connection()));
        }
    }

    @Override
    public List<String> participants() {
        return units.participants().all().stream().map(XaParticipant::id).toList();
    }

    @Override
    public StoredCommit findCommit(TransactionId transaction, String participant) {
        return switch (units.participants().named(participant).orElseThrow().readFacts(transaction)) {
            case COMMITTED -> StoredCommit.COMMITTED;
            case PREPARED, PRE_COMMITTED -> StoredCommit.PREPARED;
            case FORGOTTEN -> StoredCommit.FORGOTTEN;
            case NONE, ABORTED -> StoredCommit.MISSING;
            case UNREADABLE -> StoredCommit.UNREADABLE;
        };
    }

    /**
     * Rolls back the branch in each database, and only logs a failure. An exception would keep the other databases
     * locked, and would hide the reason for the rollback from the caller.
     */
    @Override
    public void rollBack(TransactionContext context) {
        for (XaParticipant participant : units.participants().all()) {
            try {
                participant.memberIn(context).rollBack();
            } catch (RuntimeException e) {
                LOG.warn(
                        "Failed to roll back the service's own branch: transaction={} participant={}",
                        context.idIfBegun().orElse(null),
                        participant.id(),
                        e);
            }
        }
    }
}
