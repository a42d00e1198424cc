package io.assent.participant.internal.saga;

import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.saga.SagaKeyTable.Row;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaDefinition;
import io.assent.participant.saga.SagaException;
import io.assent.participant.saga.SagaInProgressException;
import io.assent.participant.saga.SagaStatus;
import io.assent.protocol.saga.SagaHandle;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.backoff.BackOffExecution;
import org.springframework.util.backoff.ExponentialBackOff;

/**
 * Finds the saga in which one call with an idempotency key runs (rules S18 and S20). The key's row in the
 * {@link SagaKeyTable} names a saga. The row also holds a <i>lease</i>, which each execution of that saga renews while
 * it runs. This class acts on the saga's status, and reads the row and the status again after each wait or lost race:
 *
 * <ul>
 *   <li>If the key has no saga, or the saga is forgotten or fully compensated, this class starts a new one and stores
 *       it in the row.
 *   <li>If the saga is active, this class waits for the lease to expire, and then {@linkplain #resume resumes} the
 *       saga.
 *   <li>If the saga is being compensated, this class waits.
 *   <li>If the saga has closed, the call has nothing to do.
 * </ul>
 */
final class SagaKeyResolver {

    /** The name of the empty nested saga that shows a resumption to operators. */
    private static final String RESUMPTION = "Resumed by a repeated call";

    private static final Duration INITIAL_BACKOFF = Duration.ofMillis(20);
    private static final Duration MAX_BACKOFF = Duration.ofMillis(500);
    private static final Logger LOG = LoggerFactory.getLogger(SagaKeyResolver.class);

    private final SagaKeys keys;
    private final LraRequests requests;
    private final SagaDefinition definition;
    private final String key;
    private final String operation;

    /** When the call stops waiting. It allows one lease time for a lease to expire, and another for compensations. */
    private final Deadline waitUntil;

    /** The row of an active saga as it was last read. */
    private @Nullable Row watched;

    /** When the lease of the {@link #watched} row expires, unless that row changes. */
    private Deadline leaseEnd = Deadline.in(Duration.ZERO);

    /** What the call is to do. */
    sealed interface Resolution {}

    /** The call has just written the row, and may run in its saga, which is new or resumed. */
    record Admitted(Row row) implements Resolution {}

    /** Another call has closed the key's saga, so this one must not run. */
    record AlreadyClosed(SagaContext saga) implements Resolution {}

    SagaKeyResolver(SagaKeys keys, LraRequests requests, SagaDefinition definition) {
        this.keys = keys;
        this.requests = requests;
        this.definition = definition;
        this.key = keys.hashOf(Objects.requireNonNull(definition.idempotencyKey()));
        this.operation = SagaKeys.hash(definition.name() + "\n" + Objects.toString(definition.fingerprint(), ""));
        this.waitUntil = Deadline.in(keys.leaseTime().multipliedBy(2));
    }

    Resolution resolve() {
        ExponentialBackOff backOff = new ExponentialBackOff(INITIAL_BACKOFF.toMillis(), 2);
        backOff.setMaxInterval(MAX_BACKOFF.toMillis());
        BackOffExecution delays = backOff.start();
        while (true) {
            Row row = keys.table().find(key).orElse(null);
            Optional<Resolution> resolution = row == null ? start(null) : follow(row);
            if (resolution.isPresent()) {
                return resolution.get();
            }
            if (waitUntil.isOver()) {
                throw inProgress(row, "is still running or being compensated", null);
            }
            try {
                Thread.sleep(delays.nextBackOff());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw inProgress(row, "had not ended when this thread was interrupted", e);
            }
        }
    }

    /** Acts on the status of the row's saga. Returns empty if the call must wait and look again. */
    private Optional<Resolution> follow(Row row) {
        SagaStatus status = statusOf(row).orElse(null);
        if (status == null) {
            return start(row); // The coordinators have forgotten the saga, so the key is free for any operation.
        }
        if (!row.operation().equals(operation)) {
            throw new SagaException(
                    "The idempotency key of \"" + definition.name() + "\" belongs to the saga " + row.saga()
                            + ", which has another name or fingerprint. Give each operation its own key, for example"
                            + " with a prefix. If you rename a method, keep the saga's name.",
                    null);
        }
        return switch (status) {
            case ACTIVE -> {
                watchLease(row);
                yield leaseEnd.isOver() ? resume(row) : Optional.empty();
            }
            case CLOSING, CLOSED, FAILED_TO_CLOSE -> Optional.of(new AlreadyClosed(row.saga()));
            case CANCELLING -> Optional.empty();
            case CANCELLED -> start(row);
            case FAILED_TO_CANCEL ->
                throw new SagaException(
                        "The saga " + row.saga() + " has the same idempotency key, and one of its compensations has"
                                + " failed. Repeat the call when an operator has retried or settled that step.",
                        null);
        };
    }

    private Optional<SagaStatus> statusOf(Row row) {
        try {
            return requests.statusOfKey(row.saga());
        } catch (CoordinatorUnavailableException e) {
            // That exception would suggest to the caller that no saga has started.
            throw inProgress(row, "no coordinator has reported its status", e);
        }
    }

    /**
     * Starts a saga and stores it in the key's row. Returns empty after a lost race, as when another call has stored
     * its own saga first.
     *
     * @param previous the row to replace, whose saga is forgotten or fully compensated, or null if the key has no row
     */
    private Optional<Resolution> start(@Nullable Row previous) {
        SagaContext saga =
                requests.start(definition.name(), Objects.toString(definition.key(), ""), definition.timeout(), null);
        long now = Instant.now().toEpochMilli();
        Row row = new Row(key, operation, saga.url(), 0, now, now);
        boolean stored;
        try {
            stored = previous == null ? keys.table().insert(row) : keys.table().replace(previous, row);
        } catch (RuntimeException e) {
            LraClient.cancelQuietly(() -> requests.cancel(saga, "exception", FailureText.of(e)), saga, e);
            throw e;
        }
        if (!stored) {
            discard(saga);
            return Optional.empty();
        }
        return Optional.of(new Admitted(row));
    }

    private void discard(SagaContext empty) {
        try {
            requests.cancel(empty, "requested", "A concurrent call with the same idempotency key was faster");
        } catch (SagaException e) {
            LOG.debug("Failed to cancel an empty saga, which ends at its timeout: saga={}", empty, e);
        }
    }

    /**
     * Sets {@link #leaseEnd} if the row is new or has changed. The time in the row may come from another instance,
     * whose clock may be ahead. The remaining time is therefore limited to one lease time on this instance's clock.
     */
    private void watchLease(Row row) {
        if (!row.equals(watched)) {
            watched = row;
            long lease = keys.leaseTime().toMillis();
            long left = row.runningAt() + lease - Instant.now().toEpochMilli();
            leaseEnd = Deadline.in(Duration.ofMillis(Math.clamp(left, 0, lease)));
        }
    }

    /**
     * Resumes an abandoned saga, or cancels it if the application has started a nested saga in it. After a resumption,
     * the nested saga would run a second time, and its first run could have an unfinished compensation for which
     * nothing waits any more. Returns empty unless the saga was resumed.
     */
    private Optional<Resolution> resume(Row row) {
        if (!keys.table().take(row, Instant.now().toEpochMilli())) {
            return Optional.empty(); // Another call has changed the row since it was read.
        }
        int resumptions = row.resumptions() + 1;
        if (!markResumption(row.saga(), resumptions)) {
            requests.cancel(row.saga(), "requested", "The saga has nested sagas, so a repeated call starts anew");
            return Optional.empty(); // The next look acts on the status that the saga has then.
        }
        keys.table().setResumptions(row, resumptions);
        LOG.info("Resumed a saga with an idempotency key: saga={} name={}", row.saga(), definition.name());
        return Optional.of(new Admitted(row));
    }

    /**
     * Adds an empty nested saga as a mark of this resumption. The mark ends with its parent. The coordinator numbers
     * nested sagas consecutively, so the mark has the expected number only if all earlier nested sagas are marks too.
     *
     * @return false if the saga has other nested sagas, or if the mark could not be started
     */
    private boolean markResumption(SagaContext saga, int expectedNumber) {
        SagaContext mark;
        try {
            mark = requests.start(RESUMPTION, "", definition.timeout(), saga);
        } catch (SagaException e) {
            LOG.debug("An abandoned saga has ended, or has reached its limit of nested sagas: saga={}", saga, e);
            return false;
        }
        return SagaHandle.parse(mark.id())
                .filter(handle -> handle.scope() == expectedNumber)
                .isPresent();
    }

    private static SagaInProgressException inProgress(@Nullable Row row, String problem, @Nullable Throwable cause) {
        return new SagaInProgressException(
                (row == null ? "Another saga" : "The saga " + row.saga()) + " has the same idempotency key, and "
                        + problem + ". Retry later with the same key.",
                cause);
    }
}
