package io.assent.participant.internal.initiator;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.Deadline;
import io.assent.participant.OutcomeUnknownException;
import io.assent.participant.TransactionAlreadyCommittedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionInProgressException;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.KeyTable;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.participant.internal.state.LocalBranches.StoredCommit;
import io.assent.participant.internal.value.ResultCodec;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import io.assent.protocol.api.Sha256;
import io.assent.protocol.api.TransactionView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.util.backoff.BackOffExecution;
import org.springframework.util.backoff.ExponentialBackOff;

/**
 * One call with an idempotency key. It ensures that at most one transaction with that key commits (rules K1 to K4).
 *
 * <p>The key is stored in two places. The <i>row</i> in the service's {@link KeyTable} survives a restore of the
 * coordinators, and can hold the result. The coordinators make concurrent calls wait for each other, and also know the
 * keys that have no row: those of a service without a database, and those that release 0.0.10 has committed.
 *
 * <p>A coordinator binds a key to one transaction, even if that transaction aborts, but the application must be able to
 * retry after an abort. Each attempt therefore sends the coordinator a key of its own: {@code <hash>-1},
 * {@code <hash>-2} and so on, where the hash covers the initiator's name and the application's key. Every call tries
 * these keys in order from the first, and begins a new attempt only after all earlier ones are known to have aborted.
 */
final class KeyedTransaction {

    /** Limits the attempts per key, because each retry checks all earlier attempts. */
    static final int MAX_ATTEMPTS = 100;

    private static final Duration INITIAL_BACKOFF = Duration.ofMillis(20);
    private static final Duration MAX_BACKOFF = Duration.ofMillis(500);

    /** How long a coordinator lets the first call wait for the acknowledgements of its commit. */
    private static final Duration ACKNOWLEDGEMENT_TIMEOUT = Duration.ofSeconds(5);

    /** Extra time for the coordinator to abort an abandoned transaction after its deadline. */
    private static final Duration GRACE = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(DistributedTransactions.class);

    private final CoordinatorClient coordinators;
    private final LocalBranches local;
    private final @Nullable KeyTable table;
    private final BeginRequest request;
    private final @Nullable ResultCodec codec;
    private final Duration timeout;
    private final String key;
    private final String operation;
    private final Deadline waitUntil;

    /** The earlier attempts that this call has seen abort. Their work may still be running. */
    private final Set<TransactionId> abortedAttempts = new HashSet<>();

    /** Whether the work has returned its {@link #result}. It may instead commit by throwing a checked exception. */
    private boolean hasReturned;

    private @Nullable Object result;

    /** What the call is to do. */
    sealed interface Start {}

    /** The work is to run in this new transaction. */
    record Begun(TransactionId transaction) implements Start {}

    /** An earlier call has committed, so the work must not run. */
    record Committed(TransactionId transaction, @Nullable String result) implements Start {}

    KeyedTransaction(
            CoordinatorClient coordinators,
            LocalBranches local,
            BeginRequest plain,
            IdempotencyKey key,
            Duration timeout) {
        this.coordinators = coordinators;
        this.local = local;
        this.table = local.keys();
        this.request = withFingerprint(plain, key.fingerprint());
        this.codec = key.result();
        this.timeout = timeout;
        this.key = hash(plain.initiator() + "\n" + key.value());
        this.operation = hash(plain.name() + "\n" + Objects.toString(key.fingerprint(), ""));
        this.waitUntil = Deadline.in(timeout.plus(GRACE));
    }

    /**
     * Adds the fingerprint, which describes the application's request, as a label. A coordinator rejects a known key if
     * that label differs, and so detects a key that is reused for another request.
     */
    private static BeginRequest withFingerprint(BeginRequest plain, @Nullable String fingerprint) {
        if (fingerprint == null) {
            return plain;
        }
        Map<String, @Nullable String> existing = plain.labels();
        Map<String, @Nullable String> labels = existing == null ? new HashMap<>() : new HashMap<>(existing);
        labels.put(BeginRequest.FINGERPRINT_LABEL, hash(fingerprint));
        return new BeginRequest(plain.protocol(), plain.timeout(), plain.name(), plain.initiator(), labels);
    }

    /**
     * Begins a new attempt, unless an earlier one has committed. If an earlier attempt is undecided, first waits for
     * its outcome.
     *
     * @throws org.springframework.transaction.HeuristicCompletionException if the coordinators and this service's
     *     database disagree about an earlier attempt
     * @throws TransactionInProgressException if an earlier attempt is still undecided after the timeout
     */
    Start begin() {
        requirePrerequisites();
        for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
            Committed stored = findRow().map(this::follow).orElse(null);
            if (stored != null) {
                return stored;
            }
            CoordinatorClient.KeyedBegin begun = coordinators.begin(request, key + "-" + attempt, Deadline.in(timeout));
            TransactionId id = TransactionId.parse(begun.transaction().id());
            if (begun.created()) {
                return new Begun(id);
            }
            TransactionView ended = awaitEnd(id, begun.transaction());
            if (hasCommitted(ended)) {
                return withStoredResult(id, ended);
            }
            abortedAttempts.add(id);
        }
        throw new CannotCreateTransactionException("All " + MAX_ATTEMPTS + " attempts with this idempotency key have"
                + " aborted, and none has committed. Fix the cause, then retry with a new key.");
    }

    private void requirePrerequisites() {
        if (table == null && request.initiator() == null) {
            throw new IllegalTransactionStateException(
                    "An idempotency key belongs to a service, but this one has no name. Set spring.application.name.");
        }
        if (table == null && codec != null) {
            throw new IllegalTransactionStateException(request.name() + " is to store its result, but the service has"
                    + " no database for it. Set assent.participant.id, or catch TransactionAlreadyCommittedException.");
        }
    }

    private Optional<KeyTable.Found> findRow() {
        return table == null ? Optional.empty() : table.find(key);
    }

    /** Returns the commit of the row's transaction. If that has aborted or expired, deletes the row and returns null. */
    private @Nullable Committed follow(KeyTable.Found found) {
        KeyTable keys = Objects.requireNonNull(table);
        KeyTable.Row row = found.row();
        TransactionId id = row.transaction();
        TransactionView ended = read(id).map(first -> awaitEnd(id, first)).orElse(null);
        boolean isFree = ended == null ? keys.hasExpired(id) : !hasCommitted(ended);
        if (isFree) {
            if (ended != null && found.provesCommit() && ended.heuristics().isEmpty()) {
                throw MixedOutcomes.onlyInDatabase(id);
            }
            keys.delete(row);
            return null;
        }
        requireSameOperation(row);
        if (!found.provesCommit()) {
            if (ended == null) {
                requireOwnCommit(id);
            } else {
                findOwnBranches(id, ended);
            }
        }
        return new Committed(id, row.result());
    }

    /** Returns the transaction, or empty if the coordinators no longer know it. */
    private Optional<TransactionView> read(TransactionId id) {
        try {
            return Optional.of(coordinators.get(id, Deadline.in(timeout)));
        } catch (CoordinatorRefusedException e) {
            if (e.type().orElse(null) == ProblemType.EXPIRED) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Rejects another request as a coordinator does, so that the application needs one handler for both. */
    private void requireSameOperation(KeyTable.Row row) {
        if (!row.operation().equals(operation)) {
            ProblemType type = ProblemType.IDEMPOTENCY_CONFLICT;
            String detail = "The idempotency key belongs to a transaction with another name or fingerprint. Give each"
                    + " operation its own key, but never a retry.";
            throw new CoordinatorRefusedException(
                    "the request to begin a transaction",
                    type.status(),
                    new ProblemView(
                            type.urn(),
                            type.title(),
                            type.status(),
                            detail,
                            null,
                            row.transaction().toString(),
                            null,
                            null,
                            null,
                            null));
        }
    }

    /** Fails unless one of the service's databases proves the commit of a transaction that the coordinators lack. */
    private void requireOwnCommit(TransactionId id) {
        if (local.participants().stream().noneMatch(own -> local.findCommit(id, own) == StoredCommit.COMMITTED)) {
            throw new OutcomeUnknownException(
                    id,
                    coordinators.coordinators(),
                    "it has the same idempotency key, but the coordinators lack it, as after a restore. The work was"
                            + " not run. If its participants do not have it either, free the key with DELETE FROM"
                            + " assent_key WHERE transaction_id = '" + id + "'",
                    null);
        }
    }

    /** Completes a commit that the coordinators have reported. Its row may have appeared since the last search. */
    private Committed withStoredResult(TransactionId id, TransactionView committed) {
        List<StoredCommit> own = findOwnBranches(id, committed);
        KeyTable.Row row = findRow()
                .map(KeyTable.Found::row)
                .filter(found -> found.transaction().equals(id))
                .orElse(null);
        if (row != null) {
            return new Committed(id, row.result());
        }
        if (codec != null && own.contains(StoredCommit.PREPARED)) {
            throw new TransactionInProgressException(id); // The branch may hold the result.
        }
        if (own.isEmpty() && request.initiator() == null) {
            throw new IllegalTransactionStateException("Transaction " + id + " has committed with this idempotency"
                    + " key, but may belong to another service without a name. The work was not run. Check that"
                    + " transaction, and stop this retry. Only then set spring.application.name, because it gives this"
                    + " service new keys, with which the retry would run again.");
        }
        return new Committed(id, null);
    }

    /**
     * Returns the state of the service's branches in a committed transaction, and fails if a database lacks one. The
     * coordinators can know the key from another environment, or from before a restore of the database.
     */
    private List<StoredCommit> findOwnBranches(TransactionId id, TransactionView committed) {
        List<StoredCommit> found = new ArrayList<>();
        for (BranchView branch : committed.branches()) {
            if (!local.participants().contains(branch.participant())) {
                continue;
            }
            boolean mustHaveRecord = !Vote.READ_ONLY.name().equals(branch.vote())
                    && committed.heuristics().stream()
                            .noneMatch(each -> each.branch().equals(branch.participant()));
            StoredCommit state = mustHaveRecord ? local.findCommit(id, branch.participant()) : StoredCommit.COMMITTED;
            switch (state) {
                case MISSING -> throw MixedOutcomes.missingInDatabase(id, branch.participant());
                case UNREADABLE -> throw new TransactionInProgressException(id);
                case COMMITTED, PREPARED, FORGOTTEN -> found.add(state);
            }
        }
        return found;
    }

    private static boolean hasCommitted(TransactionView ended) {
        return !Outcome.ABORTED.name().equals(ended.outcome());
    }

    /**
     * Waits for the outcome. After a commit, it also waits as the first call does, so that the caller of a duplicate
     * can read the transaction's changes too.
     */
    private TransactionView awaitEnd(TransactionId id, TransactionView first) {
        TransactionView decided = poll(id, first, waitUntil, view -> view.outcome() != null);
        if (decided.outcome() == null) {
            throw new TransactionInProgressException(id);
        }
        TransactionView ended = poll(
                id,
                decided,
                Deadline.in(ACKNOWLEDGEMENT_TIMEOUT),
                view -> !view.state().equals("COMMITTING"));
        MixedOutcomes.throwIfUnresolved(ended);
        return ended;
    }

    /** Reads the transaction until it meets the condition or the wait fails, and returns its last known state. */
    private TransactionView poll(
            TransactionId id, TransactionView first, Deadline until, Predicate<TransactionView> condition) {
        ExponentialBackOff backOff = new ExponentialBackOff(INITIAL_BACKOFF.toMillis(), 2);
        backOff.setMaxInterval(MAX_BACKOFF.toMillis());
        BackOffExecution delays = backOff.start();
        TransactionView transaction = first;
        try {
            while (!condition.test(transaction)
                    && !until.isOver()
                    && !Thread.currentThread().isInterrupted()) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delays.nextBackOff()));
                transaction = coordinators.get(id, until);
            }
        } catch (CoordinatorUnavailableException | CoordinatorRefusedException e) {
            // Either exception would tell the caller that no transaction has begun.
            LOG.debug("Stopped waiting for a transaction with the same idempotency key: transaction={}", id, e);
        }
        return transaction;
    }

    /**
     * Returns the result of an earlier call.
     *
     * @throws TransactionAlreadyCommittedException if either call has not asked to store it
     */
    @Nullable
    Object resultOf(Committed earlier) {
        String stored = earlier.result();
        if (codec == null || stored == null) {
            throw new TransactionAlreadyCommittedException(earlier.transaction());
        }
        return codec.read(stored);
    }

    /** Notes the result of the work, and returns it. */
    <T extends @Nullable Object> T returned(T value) {
        hasReturned = true;
        result = value;
        return value;
    }

    /** Stores the key's row, and throws if the transaction must not commit. */
    void beforePrepare(TransactionContext context) {
        if (table == null) {
            return;
        }
        String stored = codec != null && hasReturned ? codec.write(result) : null;
        deleteRowOfAbortedAttempt();
        boolean isStored = !context.deadline().isOver()
                && local.storeKey(context, new KeyTable.Row(key, operation, context.id(), stored));
        if (!isStored && context.deadline().isOver()) {
            ContextState.of(context).setRollbackOnly(AbortReason.of(AbortReason.Code.TIMEOUT));
        } else if (!isStored) {
            // The other transaction's row is invisible while it is undecided.
            throw new TransactionInProgressException(
                    findRow().map(found -> found.row().transaction()).orElse(context.id()));
        }
    }

    /** An attempt that has not noticed its abort can store its row while this one runs. */
    private void deleteRowOfAbortedAttempt() {
        if (!abortedAttempts.isEmpty()) {
            findRow()
                    .filter(found -> !found.provesCommit()
                            && abortedAttempts.contains(found.row().transaction()))
                    .ifPresent(found -> Objects.requireNonNull(table).delete(found.row()));
        }
    }

    private static String hash(String text) {
        return HexFormat.of().formatHex(Sha256.of(text));
    }
}
