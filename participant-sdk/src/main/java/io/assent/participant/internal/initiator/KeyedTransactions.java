package io.assent.participant.internal.initiator;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.Deadline;
import io.assent.participant.TransactionAlreadyCommittedException;
import io.assent.participant.TransactionInProgressException;
import io.assent.participant.internal.advice.IdempotencyKey;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.Sha256;
import io.assent.protocol.api.TransactionView;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.util.backoff.BackOffExecution;
import org.springframework.util.backoff.ExponentialBackOff;

/**
 * Begins the transaction for an idempotency key, so that at most one transaction with that key commits.
 *
 * <p>A coordinator binds a key to one transaction, even if that transaction aborts, but the application must be able to
 * retry after an abort. Each attempt therefore sends the coordinator a key of its own: {@code <hash>-1},
 * {@code <hash>-2} and so on, where the hash covers the initiator's name and the application's key. Every call tries
 * these keys in order from the first, and begins a new attempt only after all earlier ones are known to have aborted.
 */
record KeyedTransactions(CoordinatorClient coordinators) {

    /** Limits the attempts per key, because each retry checks all earlier attempts. */
    static final int MAX_ATTEMPTS = 100;

    private static final String FINGERPRINT_LABEL = "assent.fingerprint";
    private static final Duration INITIAL_BACKOFF = Duration.ofMillis(20);
    private static final Duration MAX_BACKOFF = Duration.ofMillis(500);

    /** Extra time for the coordinator to abort an abandoned transaction after its deadline. */
    private static final Duration GRACE = Duration.ofSeconds(2);

    /**
     * Begins a new attempt, and returns its transaction. If an earlier attempt is undecided, first waits for its
     * outcome.
     *
     * @throws TransactionAlreadyCommittedException if an earlier attempt committed
     * @throws TransactionInProgressException if an earlier attempt is still undecided after the timeout
     */
    TransactionId begin(BeginRequest plain, IdempotencyKey key, Duration timeout) {
        BeginRequest request = withFingerprint(plain, key.fingerprint());
        String prefix = hash(plain.initiator() + "\n" + key.value()) + "-";
        Deadline waitUntil = Deadline.in(timeout.plus(GRACE));
        for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
            CoordinatorClient.KeyedBegin begun = coordinators.begin(request, prefix + attempt, Deadline.in(timeout));
            TransactionId id = TransactionId.parse(begun.transaction().id());
            if (begun.created()) {
                return id;
            }
            TransactionView decided = awaitOutcome(id, begun.transaction(), waitUntil);
            MixedOutcomes.throwIfUnresolved(decided);
            if (!Outcome.ABORTED.name().equals(decided.outcome())) {
                throw new TransactionAlreadyCommittedException(id);
            }
        }
        throw new CannotCreateTransactionException("All " + MAX_ATTEMPTS + " attempts with this idempotency key have"
                + " aborted, and none has committed. Fix the cause, then retry with a new key.");
    }

    /**
     * Adds the fingerprint, which describes the application's request, as a label. A coordinator rejects a known key if
     * the labels differ, and so detects a key that is reused for another request.
     */
    private static BeginRequest withFingerprint(BeginRequest plain, @Nullable String fingerprint) {
        if (fingerprint == null) {
            return plain;
        }
        Map<String, @Nullable String> existing = plain.labels();
        Map<String, @Nullable String> labels = existing == null ? new HashMap<>() : new HashMap<>(existing);
        labels.put(FINGERPRINT_LABEL, hash(fingerprint));
        return new BeginRequest(plain.protocol(), plain.timeout(), plain.name(), plain.initiator(), labels);
    }

    private TransactionView awaitOutcome(TransactionId id, TransactionView first, Deadline until) {
        TransactionView transaction = first;
        ExponentialBackOff backOff = new ExponentialBackOff(INITIAL_BACKOFF.toMillis(), 2);
        backOff.setMaxInterval(MAX_BACKOFF.toMillis());
        BackOffExecution delays = backOff.start();
        while (transaction.outcome() == null) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delays.nextBackOff()));
            if (until.isOver() || Thread.currentThread().isInterrupted()) {
                throw new TransactionInProgressException(id);
            }
            try {
                transaction = coordinators.get(id, until);
            } catch (CoordinatorUnavailableException e) {
                // A CoordinatorUnavailableException would tell the caller that no transaction has begun.
                TransactionInProgressException undecided = new TransactionInProgressException(id);
                undecided.addSuppressed(e);
                throw undecided;
            }
        }
        return transaction;
    }

    private static String hash(String text) {
        return HexFormat.of().formatHex(Sha256.of(text));
    }
}
