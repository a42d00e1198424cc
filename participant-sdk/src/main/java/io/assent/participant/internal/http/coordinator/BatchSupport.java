package io.assent.participant.internal.http.coordinator;

import io.assent.participant.internal.http.coordinator.BatchCollector.PendingRequest;
import io.assent.protocol.api.BatchRequest;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.springframework.http.HttpStatus;

/**
 * Tracks whether one coordinator accepts three features: batches, enlistments in a batch, and inline commits in a
 * batch. An older coordinator, or a gateway in front of it, may reject any of them. The rejected feature is then
 * suspended for a while, and tried again afterwards. This class is thread-safe.
 */
final class BatchSupport {

    private static final Duration SUSPENSION = Duration.ofMinutes(1);

    private final LongSupplier nanos;
    private volatile long noBatchesUntil;
    private volatile long noInlineCommitsUntil;
    private volatile long noEnlistmentsUntil;

    BatchSupport(LongSupplier nanos) {
        this.nanos = nanos;
        this.noBatchesUntil = after(Duration.ZERO);
        this.noInlineCommitsUntil = after(Duration.ZERO);
        this.noEnlistmentsUntil = after(Duration.ZERO);
    }

    /** Returns whether the request may be sent in a batch. */
    boolean acceptsBatch(BatchRequest.Item item) {
        return hasPassed(noBatchesUntil) && (item.enlist() == null || hasPassed(noEnlistmentsUntil));
    }

    /** Returns whether a commit request in a batch may offer an inline commit. */
    boolean acceptsInlineCommit() {
        return hasPassed(noInlineCommitsUntil);
    }

    /**
     * Suspends the feature that a batch's response shows to be unsupported. The status 404 suspends batches as a whole.
     *
     * <p>Any other status from 400 to 428 is taken as the rejection of an unknown field. Coordinators up to release
     * 0.0.6 reject an enlistment that way, and those up to 0.0.5 also an inline commit. The status does not name the
     * field, so enlistments, the newer feature, are suspended if the batch has one. Otherwise inline commits are.
     */
    void suspendIfUnsupported(int status, List<PendingRequest> requests) {
        if (status == HttpStatus.NOT_FOUND.value()) {
            noBatchesUntil = after(SUSPENSION);
        } else if (status >= HttpStatus.BAD_REQUEST.value() && status < HttpStatus.TOO_MANY_REQUESTS.value()) {
            if (requests.stream().anyMatch(request -> request.item().enlist() != null)) {
                noEnlistmentsUntil = after(SUSPENSION);
            } else {
                noInlineCommitsUntil = after(SUSPENSION);
            }
        }
    }

    private long after(Duration delay) {
        return nanos.getAsLong() + delay.toNanos();
    }

    private boolean hasPassed(long time) {
        return nanos.getAsLong() - time >= 0;
    }
}
