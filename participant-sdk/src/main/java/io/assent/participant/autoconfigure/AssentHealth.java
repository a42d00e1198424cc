package io.assent.participant.autoconfigure;

import io.assent.participant.Deadline;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.http.coordinator.ContactStatus;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * Reports whether the coordinators respond to this service, and how long its oldest branch has been in doubt.
 *
 * <p>The indicator never blocks. If the last contact is stale, it probes the coordinators in the background, and a
 * later check reports the result.
 *
 * <p>If no coordinator responds, the status is UNKNOWN rather than DOWN, because the service can still do work that
 * needs no distributed transaction. DOWN would make the application's health endpoint return 503, and load balancers
 * and orchestrators would remove all instances at once.
 */
final class AssentHealth implements HealthIndicator {

    /**
     * How long the result of the last request to the coordinators is reported without a new probe. A service that uses
     * its coordinators regularly never has to probe them.
     */
    static final Duration MAX_STATUS_AGE = Duration.ofSeconds(30);

    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(5);
    private static final Logger LOG = LoggerFactory.getLogger(AssentHealth.class);

    private final RestCoordinatorClient coordinators;
    private final Supplier<Optional<Duration>> oldestInDoubt;
    private final Duration maxStatusAge;
    private final AtomicBoolean checkInProgress = new AtomicBoolean();

    /**
     * Creates the indicator.
     *
     * @param oldestInDoubt supplies the longest time in doubt, or empty if the service is not a participant
     * @param maxStatusAge the age at which the last contact is stale
     */
    AssentHealth(
            RestCoordinatorClient coordinators, Supplier<Optional<Duration>> oldestInDoubt, Duration maxStatusAge) {
        this.coordinators = coordinators;
        this.oldestInDoubt = oldestInDoubt;
        this.maxStatusAge = maxStatusAge;
    }

    @Override
    public Health health() {
        ContactStatus contact = coordinators.contact();
        if (isStale(contact.lastAttempt())) {
            refreshInBackground();
        }
        boolean available = contact.lastAttempt() != null && contact.lastError() == null;
        Health.Builder health = available ? Health.up() : Health.unknown();
        health.withDetail("coordinators", available ? "available" : whyNotAvailable(contact));
        if (contact.lastSuccess() != null) {
            health.withDetail("lastAnswer", contact.lastSuccess().toString());
        }
        if (contact.lastError() != null) {
            health.withDetail("trouble", contact.lastError());
        }
        coordinators.configurationWarning().ifPresent(warning -> health.withDetail("configuration", warning));
        oldestInDoubt.get().ifPresent(age -> health.withDetail("oldestInDoubt", age.toString()));
        return health.build();
    }

    private static String whyNotAvailable(ContactStatus contact) {
        return contact.lastError() == null ? "not contacted yet" : "unavailable";
    }

    private boolean isStale(@Nullable Instant lastAttempt) {
        return lastAttempt == null
                || Duration.between(lastAttempt, Instant.now()).abs().compareTo(maxStatusAge) >= 0;
    }

    /** Starts a probe unless one is running. The client records the result, which a later {@link #health} reads. */
    private void refreshInBackground() {
        if (checkInProgress.compareAndSet(false, true)) {
            BackgroundThreads.start("assent-health", () -> {
                try {
                    coordinators.requireLeaders(Deadline.in(CHECK_TIMEOUT));
                } catch (RuntimeException e) {
                    LOG.debug("The health check of the coordinators failed", e);
                } finally {
                    checkInProgress.set(false);
                }
            });
        }
    }
}
