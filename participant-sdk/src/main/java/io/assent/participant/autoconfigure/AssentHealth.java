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
 * Tells whether coordinators answer this service, and how long its oldest branch has been in doubt. It says what is known
 * and waits for nobody. Where nothing was heard for a while it has the coordinators asked, and tells the next time.
 *
 * <p>Without coordinators the status is UNKNOWN, never DOWN: the service can still do all that needs no distributed
 * transaction, and DOWN would make the health of the whole application 503, by which balancers and orchestrators take
 * every instance out at once.
 */
final class AssentHealth implements HealthIndicator {

    /** What was heard in this time counts, so that a service that works with its coordinators never asks for this. */
    static final Duration FRESH = Duration.ofSeconds(30);

    private static final Duration PATIENCE = Duration.ofSeconds(5);
    private static final Logger LOG = LoggerFactory.getLogger(AssentHealth.class);

    private final RestCoordinatorClient coordinators;
    private final Supplier<Optional<Duration>> oldestInDoubt;
    private final Duration fresh;
    private final AtomicBoolean asking = new AtomicBoolean();

    /**
     * The health of a service.
     *
     * @param oldestInDoubt gives the age of the oldest doubt, nothing where the service has no participant
     * @param fresh how long what was heard counts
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
                "coordinators", answer ? "answer" : contact.trouble() == null ? "not asked yet" : "do not answer");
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
                    LOG.debug("The coordinators do not answer", e);
                } finally {
                    asking.set(false);
                }
            });
        }
    }
}
