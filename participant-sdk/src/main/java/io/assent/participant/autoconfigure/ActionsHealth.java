package io.assent.participant.autoconfigure;

import io.assent.participant.internal.action.ActionStatus;
import java.util.function.Supplier;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * Reports pending and failed actions, without accessing the database.
 *
 * <p>If actions need an operator, the status is UNKNOWN rather than DOWN. All instances share the journal, so DOWN
 * would make a load balancer remove all of them.
 */
record ActionsHealth(Supplier<ActionStatus> lastScan) implements HealthIndicator {

    @Override
    public Health health() {
        ActionStatus status = lastScan.get();
        Health.Builder health = (status.failed() == 0 ? Health.up() : Health.unknown())
                .withDetail("pending", status.pending())
                .withDetail("failed", status.failed())
                .withDetail("oldest", status.oldestAge().toString());
        if (!status.unknownHandlers().isEmpty()) {
            health.unknown().withDetail("unknownHandlers", status.unknownHandlers());
        }
        if (status.retrying() > 0) {
            health.unknown().withDetail("retrying", status.retrying());
        }
        if (status.paused()) {
            health.unknown().withDetail("paused", true);
        }
        String error = status.error();
        if (error != null) {
            health.unknown().withDetail("error", error);
        }
        return health.build();
    }
}
