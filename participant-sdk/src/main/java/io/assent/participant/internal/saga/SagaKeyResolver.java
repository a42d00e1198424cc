package io.assent.participant.internal.saga;

import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.saga.SagaKeyTable.Row;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaDefinition;
import io.assent.participant.saga.SagaEndedException;
import io.assent.participant.saga.SagaException;
import io.assent.participant.saga.SagaInProgressException;
import io.assent.participant.saga.SagaOutcomeUnknownException;
import io.assent.participant.saga.SagaStatus;
import io.assent.protocol.saga.SagaHandle;
import java.time.Duration;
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
 *   <li>If the saga has closed, the call has nothing to do. It succeeds only if an execution has returned (rule S22).
 *   <li>If an execution has stored a final exception, the call fails with it.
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
    private final KeyedCall call;
    private final SagaDefinition definition;
    private final String key;
    private final String operation;

    /** When the call stops waiting. It allows one lease time for a lease to expire, and another for compensations. */
    private final Deadline waitUntil;

    /** The row as it was when its lease last changed. */
    private @Nullable Row watched;

    /** When the lease of the {@link #watched} row expires, unless that row changes. */
    private Deadline leaseEnd = Deadline.in(Duration.ZERO);

    /** What the call is to do. */
    sealed interface Resolution {}

    /** The call has just written the row, and may run in this saga, which is new or resumed. */
    record Admitted(SagaContext saga) implements Resolution {}

    /** Another call has closed the key's saga, so this one must not run. */
    record AlreadyClosed(Row row) implements Resolution {}

    /** Another call has failed with a final exception, and its saga is cancelled. */
    record AlreadyRejected(Row row, RejectedOutcome rejection) implements Resolution {}

    /** The service was about to repeat a call that has meanwhile ended, or that an operator has cancelled. */
    record Withdrawn() implements Resolution {}

    SagaKeyResolver(SagaKeys keys, LraRequests requests, KeyedCall call, String key) {
        this.keys = keys;
        this.requests = requests;
        this.call = call;
        this.definition = call.definition();
        this.key = key;
        this.operation = SagaKeys.hash(definition.name() + "\n" + Objects.toString(definition.fingerprint(), ""));
        this.waitUntil = Deadline.in(keys.leaseTime().multipliedBy(2));
    }

    Resolution resolve() {
        ExponentialBackOff backOff = new ExponentialBackOff(INITIAL_BACKOFF.toMillis(), 2);
        backOff.setMaxInterval(MAX_BACKOFF.toMillis());
        BackOffExecution delays = backOff.start();
        while (true) {
            Row row = keys.table().find(key).orElse(null);
            if (call.isRepeatedByService() && (row == null || !row.isWaiting())) {
                return new Withdrawn();
            }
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
        if (status == null && !row.isWaiting()) {
            return start(row); // The coordinators have forgotten the saga, so the key is free for any operation.
        }
        if (!call.isRepeatedByService() && !row.operation().equals(operation)) {
            throw new SagaException(
                    "The idempotency key of \"" + definition.name() + "\" belongs to the saga " + row.saga()
                            + ", which has another name or fingerprint. Give each operation its own key, for example"
                            + " with a prefix. If you rename a method, keep the saga's name.",
                    null);
        }
        Optional<Resolution> rejected = row.outcome() instanceof RejectedOutcome rejection
                ? Optional.of(new AlreadyRejected(row, rejection))
                : Optional.empty();
        return switch (status) {
            case null -> rejected.or(() -> replaceForgotten(row));
            case ACTIVE -> {
                if (rejected.isPresent()) {
                    requests.cancel(row.saga(), "exception", "An execution has failed with a final exception");
                    yield Optional.empty(); // The execution has crashed before it could cancel the saga.
                }
                yield hasLeaseExpired(row) ? resume(row) : Optional.empty();
            }
            case CLOSING, CLOSED, FAILED_TO_CLOSE -> followClosed(row);
            case CANCELLING -> rejected;
            case CANCELLED -> rejected.or(() -> replaceCancelled(row));
            case FAILED_TO_CANCEL ->
                throw new SagaException(
                        "The saga " + row.saga() + " has the same idempotency key, and one of its compensations has"
                                + " failed. Repeat the call when an operator has retried or settled that step.",
                        null);
        };
    }

    /**
     * Reports success only if the work has returned. A participant can close the saga earlier, and the work's later
     * steps are then refused.
     */
    private Optional<Resolution> followClosed(Row row) {
        // An execution may have stored its outcome and closed the saga since the row was read.
        Row current = row.mayHaveReturned()
                ? row
                : keys.table()
                        .find(key)
                        .filter(found -> found.url().equals(row.url()))
                        .orElse(row);
        if (current.mayHaveReturned()) {
            return Optional.of(new AlreadyClosed(current));
        }
        if (!hasLeaseExpired(current)) {
            return Optional.empty(); // The work may have no further step, and still return.
        }
        throw new SagaEndedException("The saga " + row.saga() + " has the same idempotency key, and was closed before"
                + " its method had returned, so later steps may be missing. An operator must check its steps. Let only"
                + " the saga method end a saga, as with @LRA(end = false) in its participants.");
    }

    /** Repeats a waiting call whose saga the coordinators have forgotten, unless that saga may have closed (rule S23). */
    private Optional<Resolution> replaceForgotten(Row row) {
        if (row.mayHaveReturned()) {
            throw new SagaOutcomeUnknownException(
                    row.url(),
                    "The saga " + row.saga() + " may have closed, but the coordinators no longer retain it. Check its"
                            + " participants, and end the call with: DELETE FROM assent_saga_key WHERE saga_url LIKE '%"
                            + row.saga() + "%'",
                    null);
        }
        return start(row);
    }

    private Optional<Resolution> replaceCancelled(Row row) {
        if (call.isRepeatedByService() && requests.isCancelledByOperator(row.saga())) {
            keys.waitingCalls().finish(key, row.saga());
            LOG.info("An operator has cancelled a saga, so its call is not repeated: saga={}", row.saga());
            return Optional.of(new Withdrawn());
        }
        return start(row);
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
        String storedOperation = previous != null && call.isRepeatedByService() ? previous.operation() : operation;
        SagaKeyTable.Start row = new SagaKeyTable.Start(key, storedOperation, saga, call);
        boolean stored;
        try {
            stored = previous == null ? keys.table().insert(row) : keys.table().replace(previous, row);
        } catch (RuntimeException e) {
            LraClient.cancelQuietly(() -> requests.cancel(saga, "exception", FailureText.of(e)), saga, e);
            if (call.arguments() != null) {
                throw new SagaInProgressException(
                        "The call of \"" + definition.name() + "\" may have been stored, and the service would then"
                                + " run it. Retry later with the same key.",
                        e);
            }
            throw e;
        }
        if (!stored) {
            discard(saga);
            return Optional.empty();
        }
        return Optional.of(new Admitted(saga));
    }

    private void discard(SagaContext empty) {
        try {
            requests.cancel(empty, "requested", "A concurrent call with the same idempotency key was faster");
        } catch (SagaException e) {
            LOG.debug("Failed to cancel an empty saga, which ends at its timeout: saga={}", empty, e);
        }
    }

    /**
     * Returns whether the row's lease has expired. An instance of release 0.0.10 stores the time of its own clock, which
     * may be ahead of the database's. The remaining time is therefore limited to one lease time since the row changed.
     */
    private boolean hasLeaseExpired(Row row) {
        if (watched == null
                || watched.runningAt() != row.runningAt()
                || !watched.url().equals(row.url())) {
            watched = row;
            long lease = keys.leaseTime().toMillis();
            leaseEnd = Deadline.in(Duration.ofMillis(Math.clamp(row.runningAt() + lease - row.readAt(), 0, lease)));
        }
        return leaseEnd.isOver();
    }

    /**
     * Resumes an abandoned saga, or cancels it if the application has started a nested saga in it. After a resumption,
     * the nested saga would run a second time, and its first run could have an unfinished compensation for which
     * nothing waits any more. Returns empty unless the saga was resumed.
     */
    private Optional<Resolution> resume(Row row) {
        if (!keys.table().take(row)) {
            return Optional.empty(); // Another call has changed the row since it was read.
        }
        int resumptions = row.resumptions() + 1;
        if (!markResumption(row.saga(), resumptions)) {
            requests.cancel(row.saga(), "requested", "The saga has nested sagas, so a repeated call starts anew");
            return Optional.empty(); // The next look acts on the status that the saga has then.
        }
        keys.table().countResumption(row, call);
        LOG.info("Resumed a saga with an idempotency key: saga={} name={}", row.saga(), definition.name());
        return Optional.of(new Admitted(row.saga()));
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
