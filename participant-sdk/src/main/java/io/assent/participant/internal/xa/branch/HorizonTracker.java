package io.assent.participant.internal.xa.branch;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.concurrent.Throttle;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.LookupRequest;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the branch records that no coordinator can ask about any more. In a database, these are the branch rows, the
 * tombstones, and the commit decisions that three-phase commit has stored.
 *
 * <p>A <i>horizon</i> is the ID up to which a group of coordinators has finished and forgotten its transactions. This
 * class stores each new horizon, and then deletes the records at or below it. Records are never deleted by age (rule
 * P7).
 *
 * <p>A false horizon would delete the records that prove commits and block all new branches, permanently. A horizon in
 * an incoming request is therefore only <i>announced</i>: it causes a query to the configured coordinators, and only
 * the horizons that they confirm are stored.
 */
public final class HorizonTracker implements AutoCloseable {

    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(2);

    /** The maximum number of horizons that are verified for one request. */
    private static final int MAX_ANNOUNCED = 256;

    /** The number of leading characters of a horizon that encode group, incarnation, term and most of the sequence. */
    private static final int BIRTH_TEXT_LENGTH = 28;

    private static final Logger LOG = LoggerFactory.getLogger(HorizonTracker.class);

    private final BranchRegistry branches;
    private final BranchResource resource;
    private final Ledger ledger;
    private final CoordinatorClient coordinators;

    /**
     * The horizons that await verification, or an empty list if no verification is queued. A later request may replace
     * them, because the coordinators resend their horizons.
     */
    private final AtomicReference<List<String>> announced = new AtomicReference<>(List.of());

    private final Throttle warnings = new Throttle(Duration.ofMinutes(1));
    private final ExecutorService threads =
            Executors.newSingleThreadExecutor(BackgroundThreads.virtual("assent-horizons"));

    public HorizonTracker(
            BranchRegistry branches, BranchResource resource, Ledger ledger, CoordinatorClient coordinators) {
        this.branches = branches;
        this.resource = resource;
        this.ledger = ledger;
        this.coordinators = coordinators;
    }

    /** Verifies the horizons of an incoming request in the background, and advances as far as they are confirmed. */
    void verifyInBackground(@Nullable List<String> horizons) {
        List<String> wellFormed = Objects.requireNonNullElse(horizons, List.<String>of()).stream()
                .filter(horizon -> horizon != null && TransactionId.looksLikeOne(horizon))
                .limit(MAX_ANNOUNCED)
                .toList();
        if (wellFormed.isEmpty()) {
            return;
        }
        boolean taskIsQueued = !announced.getAndSet(wellFormed).isEmpty();
        if (!taskIsQueued) {
            threads.execute(() -> askCoordinators(announced.getAndSet(List.of())));
        }
    }

    /** Advances to the horizons that the coordinators report, and warns if these fall short of the announced ones. */
    private void askCoordinators(List<String> horizons) {
        // A lookup returns the horizon of every group that it mentions, even if the queried node does not host it.
        List<LookupRequest.Item> probes = horizons.stream()
                .map(horizon -> new LookupRequest.Item(transactionNear(horizon), branches.participant()))
                .toList();
        try {
            List<String> confirmed = Objects.requireNonNullElse(
                    coordinators.lookup(probes, Deadline.in(LOOKUP_TIMEOUT)).horizons(), List.of());
            confirmed.stream().filter(this::advance).forEach(this::deleteExpired);
            horizons.stream()
                    .filter(horizon -> confirmed.stream().noneMatch(known -> covers(known, horizon)))
                    .findFirst()
                    .ifPresent(horizon -> warn(horizon, "the coordinators report " + confirmed));
        } catch (RuntimeException e) {
            warn(horizons.getFirst(), "the lookup failed: " + e.getMessage());
        }
    }

    /**
     * Returns a well-formed transaction ID of the horizon's group. The horizon itself cannot be parsed as an ID,
     * because its protocol bits are all set.
     */
    private static String transactionNear(String horizon) {
        return horizon.substring(0, BIRTH_TEXT_LENGTH) + "0".repeat(TransactionId.TEXT_LENGTH - BIRTH_TEXT_LENGTH);
    }

    /** Returns whether the confirmed horizon is of the same group and incarnation, and at least as far. */
    private static boolean covers(String confirmed, String horizon) {
        return confirmed.regionMatches(0, horizon, 0, TransactionId.INCARNATION_TEXT_LENGTH)
                && confirmed.compareTo(horizon) >= 0;
    }

    private void warn(String horizon, String cause) {
        if (warnings.tryAcquire()) {
            LOG.warn("Ignored the unconfirmed horizon {} of an incoming request; {}", horizon, cause);
        }
    }

    /** Advances to the horizons in a coordinator's response to this participant, which need no verification. */
    void accept(@Nullable List<String> horizons) {
        Objects.requireNonNullElse(horizons, List.<String>of()).stream()
                .filter(this::advance)
                .forEach(horizon -> threads.execute(() -> deleteExpired(horizon)));
    }

    private boolean advance(String horizon) {
        boolean advanced = ledger.advance(horizon);
        if (advanced) {
            branches.horizonAdvanced();
        }
        return advanced;
    }

    private void deleteExpired(String horizon) {
        try {
            resource.forget(horizon);
        } catch (RuntimeException e) {
            LOG.warn(
                    "Failed to delete expired branch records. Cleanup is retried when the horizon advances: horizon={}",
                    horizon,
                    e);
        }
    }

    /** Waits for a running verification or cleanup. */
    @Override
    public void close() {
        threads.close();
    }
}
