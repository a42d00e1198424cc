package io.assent.participant.autoconfigure;

import io.assent.participant.Deadline;
import io.assent.participant.internal.http.Contact;
import io.assent.participant.internal.http.RestCoordinatorClient;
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

    /** How long a contact remains valid. A service that uses its coordinators regularly never has to probe them. */
    static final Duration FRESH = Duration.ofSeconds(30);

    private static final Duration PATIENCE = Duration.ofSeconds(5);
    private static final Logger LOG = LoggerFactory.getLogger(AssentHealth.class);

    private final RestCoordinatorClient coordinators;
    private final Supplier<Optional<Duration>> oldestInDoubt;
    private final Duration fresh;
    private final AtomicBoolean asking = new AtomicBoolean();

    /**
     * Creates the indicator.
     *
     * @param oldestInDoubt supplies the longest time in doubt, or empty if the service is not a participant
     * @param fresh how long a contact remains valid
     */
    AssentHealth(RestCoordinatorClient coordinators, Supplier<Optional<Duration>> oldestInDoubt, Duration fresh) {
        this.coordinators = coordinators;
        this.oldestInDoubt = oldestInDoubt;
        this.fresh = fresh;
    }

    @Override
    public Health health() {
        Contact contact = coordinators.contact();
        if (isOld(contact.lastWord())) {
            askInBackground();
        }
        boolean answer = contact.lastWord() != null && contact.trouble() == null;
        Health.Builder health = answer ? Health.up() : Health.unknown();
        health.withDetail(
                "coordinators", answer ? "available" : contact.trouble() == null ? "not contacted yet" : "unavailable");
        if (contact.lastAnswer() != null) {
            health.withDetail("lastAnswer", contact.lastAnswer().toString());
        }
        if (contact.trouble() != null) {
            health.withDetail("trouble", contact.trouble());
        }
        oldestInDoubt.get().ifPresent(age -> health.withDetail("oldestInDoubt", age.toString()));
        return health.build();
    }

    private boolean isOld(@Nullable Instant lastWord) {
        return lastWord == null
                || Duration.between(lastWord, Instant.now()).abs().compareTo(fresh) >= 0;
    }

    private void askInBackground() {
        if (asking.compareAndSet(false, true)) {
            Thread.ofVirtual().name("assent-health").start(() -> {
                try {
                    coordinators.requireLeaders(Deadline.in(PATIENCE));
                } catch (RuntimeException e) {
                    LOG.debug("The health check of the coordinators failed", e);
                } finally {
                    asking.set(false);
                }
            });
        }
    }
}
