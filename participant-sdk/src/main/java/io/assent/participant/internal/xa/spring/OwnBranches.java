package io.assent.participant.internal.xa.spring;

import io.assent.participant.BranchMember;
import io.assent.participant.ContextState;
import io.assent.participant.LocalBranches;
import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import io.assent.participant.internal.concurrent.Interrupts;
import io.assent.participant.internal.jdbc.OrmSupport;
import io.assent.participant.internal.xa.spring.ThreadScope.EntryPoint;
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
 * The {@link LocalBranches} of a service that is a participant.
 *
 * @param manager provides the transaction manager whose request-scoped resources are suspended
 * @param admission implements {@link #admitInitiator}
 */
public record OwnBranches(
        UnitOfWorkTracker units,
        Supplier<@Nullable PlatformTransactionManager> manager,
        OrmSupport orm,
        Function<Duration, Scope> admission)
        implements LocalBranches {

    private static final Logger LOG = LoggerFactory.getLogger(OwnBranches.class);

    @Override
    public Optional<Scope> acceptCall(TransactionContext context) {
        List<XaParticipant> all = units.participants().all();
        boolean holdsBranch =
                all.stream().anyMatch(participant -> participant.workIn(context).isPresent());
        if (!holdsBranch) {
            all.forEach(participant -> participant.rejectIfHeldElsewhere(participant.memberIn(context), context.id()));
        }
        boolean serving = true;
        for (XaParticipant participant : all) {
            serving &= participant.drain().accept(context);
        }
        Scope accepted = () -> all.forEach(participant -> participant.drain().release(context));
        if (serving || holdsBranch) {
            return Optional.of(accepted);
        }
        accepted.close();
        return Optional.empty();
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
        return units.entryInto(context) != EntryPoint.NONE ? enter(context) : () -> {};
    }

    @Override
    public Scope enter(TransactionContext context) {
        boolean outermost =
                units.entryInto(context) != EntryPoint.METHOD && units.current().isEmpty();
        RequestResources resources = new RequestResources(manager.get(), orm);
        TransactionContext.Scope entered = units.enterMethod(context);
        try {
            if (outermost) {
                // Callbacks enter again after the method, which has dealt with the request's entities.
                Object request = ContextState.of(context).synchronizations().isEmpty() ? resources.find() : null;
                entered = closingBoth(orm.watchEntities(context, request), entered);
            }
            // The request's resource returns last, when a transaction that was left open has released its place.
            return closingBoth(entered, resources.suspend());
        } catch (RuntimeException | Error failure) {
            entered.close();
            throw failure;
        }
    }

    private static Scope closingBoth(TransactionContext.Scope first, TransactionContext.Scope second) {
        return () -> {
            try (second) {
                first.close();
            }
        };
    }

    @Override
    public List<BranchMember> prepare(TransactionContext context) {
        return Interrupts.postponed(() -> units.participants().all().stream()
                .flatMap(participant -> participant.memberIn(context).prepareForCommit().stream())
                .toList());
    }

    /** A failure must neither keep the other databases locked nor hide the reason for the rollback from the caller. */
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
