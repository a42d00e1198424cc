package io.assent.participant.internal.action;

import io.assent.participant.ContextState;
import io.assent.participant.Deadline;
import io.assent.participant.TransactionContext;
import io.assent.participant.action.ActionHandler;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.action.journal.ActionJournal.Intent;
import io.assent.participant.internal.xa.spring.ActionUnits;
import io.assent.participant.internal.xa.spring.ActionUnits.WritingUnit;
import io.assent.protocol.TransactionId;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.transaction.IllegalTransactionStateException;

/** Runs the try step of actions between their two journal entries (rules R1 and R2). */
public final class JournaledActions implements ActionRunner {

    private static final Duration LOCK_POLL_INTERVAL = Duration.ofMillis(20);

    private final ActionHandlers handlers;
    private final ActionUnits units;
    private final Map<String, ActionWorker> workers;

    /** Creates the entry point for one service, which has a worker for each of its participants. */
    public JournaledActions(ActionHandlers handlers, ActionUnits units, List<ActionWorker> workers) {
        this.handlers = handlers;
        this.units = units;
        this.workers = workers.stream().collect(Collectors.toMap(ActionWorker::participant, worker -> worker));
    }

    @Override
    @SuppressWarnings({"unchecked", "NullAway"}) // The value is the one that this handler returned.
    public <A, R extends @Nullable Object> R run(ActionHandler<A, R> handler, A argument) {
        NamedHandler named = handlers.of(handler);
        String json = named.context().prependTo(named.writeArgument(argument));
        return (R) units.inWritingUnit(named.name(), unit -> reserveOutside(unit, named, json));
    }

    @Override
    public <A, R> void runLocked(ActionHandler<A, R> handler, A argument, Lock lock, Function<UUID, R> reserve) {
        NamedHandler named = handlers.of(handler);
        String json = named.writeArgument(argument);
        units.inWritingUnit(named.name(), unit -> {
            if (!unit.isInMainDatabase()) {
                throw new IllegalTransactionStateException("The action \"" + named.name() + "\" cannot run in the"
                        + " branch of \"" + unit.participant() + "\", because its locks are in the service's main"
                        + " database. Run it before or after the method that uses the other database.");
            }
            try {
                return attempt(unit, named, json, lock, id -> named.reserveWith(id, () -> reserve.apply(id)));
            } catch (UncheckedIOException e) {
                unit.access().recordViolation(String.valueOf(e.getMessage()));
                throw e;
            }
        });
    }

    /**
     * Runs an action in each branch of this service that may have changed data. Confirm is therefore called after the
     * last of these branches has committed. If the action cannot be recorded, the transaction aborts.
     *
     * @param check throws if the action could never complete
     */
    public <A> void runInChangedBranches(ActionHandler<A, ?> handler, A argument, Consumer<A> check) {
        NamedHandler named = handlers.of(handler);
        try {
            check.accept(argument);
            String json = named.context().prependTo(named.writeArgument(argument));
            units.inEachChangedBranch(named.name(), unit -> reserveOutside(unit, named, json));
        } catch (RuntimeException e) {
            TransactionContext context = TransactionContext.current();
            if (context != null) {
                ContextState.of(context).abort("the action \"" + named.name() + "\" was not recorded: " + e);
            }
            throw e;
        }
    }

    /** Returns whether this thread's changes belong to a transaction that the coordinators decide. */
    public boolean isInDistributedTransaction() {
        return units.isInDistributedTransaction();
    }

    private @Nullable Object reserveOutside(WritingUnit unit, NamedHandler handler, String argument) {
        return attempt(unit, handler, argument, null, id -> units.callOutside(() -> handler.reserve(id, argument)));
    }

    private @Nullable Object attempt(
            WritingUnit unit,
            NamedHandler handler,
            String argument,
            @Nullable Lock lock,
            Function<UUID, @Nullable Object> reserve) {
        ActionWorker worker = Objects.requireNonNull(workers.get(unit.participant()));
        ActionJournal journal = worker.journal();
        worker.admit(unit.transaction(), handler.name());
        Instant now = Instant.now();
        Intent intent = new Intent(
                unit.transaction(), UUID.randomUUID(), handler.name(), argument, now, worker.firstScanAfter(now));
        if (lock == null) {
            journal.writeIntent(unit.access(), intent, null);
        } else {
            unit.access().awaitLock(blockedBy -> writeLockedIntent(journal, unit, intent, lock, blockedBy));
        }
        Object result = reserve.apply(intent.id());
        try {
            journal.writeResult(unit.access(), intent, handler.resultType().write(result));
        } catch (RuntimeException | Error e) {
            // The row may exist although the caller sees a failure, so this work must not commit.
            unit.access().recordViolation("the result of the action \"" + handler.name() + "\" was not stored: " + e);
            throw e;
        }
        return result;
    }

    private static void writeLockedIntent(
            ActionJournal journal, WritingUnit unit, Intent intent, Lock lock, Consumer<TransactionId> blockedBy) {
        Deadline until = Deadline.in(lock.timeout());
        while (true) {
            try {
                journal.writeIntent(unit.access(), intent, lock.key());
                return;
            } catch (DuplicateKeyException | CannotAcquireLockException failure) {
                Optional<TransactionId> holder = journal.holderOf(lock.key());
                boolean own = holder.equals(Optional.of(unit.transaction()));
                holder.ifPresent(blockedBy);
                if (own || until.isOver() || unit.access().violation() != null) {
                    // A lock timeout or a deadlock alone does not show that another action has the key.
                    boolean taken = holder.isPresent() || failure instanceof DuplicateKeyException;
                    throw taken ? lock.conflict().apply(own) : failure;
                }
                LockSupport.parkNanos(LOCK_POLL_INTERVAL.toNanos());
            }
        }
    }
}
