package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.security.SecurityProperties;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ConfirmationView;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Component;

/**
 * Tracks two-person resolutions that await confirmation by a second operator. Thread-safe.
 *
 * <p>They are kept in the memory of the group's leader, so both operators must resubmit after a leader change.
 */
@Component
final class Confirmations {

    private static final Duration CONFIRMATION_WINDOW = Duration.ofMinutes(10);

    /** The limit on pending confirmations, beyond which the oldest is evicted. It is far above normal use. */
    private static final int MAX_PENDING = 1_000;

    private static final Logger AUDIT = LoggerFactory.getLogger("assent.audit");

    private final boolean required;
    private final InstantSource clock;
    private final Map<Subject, ConfirmationView> pending = new LinkedHashMap<>();

    private record Subject(TransactionId transaction, String branch, Outcome outcome) {}

    @Autowired
    Confirmations(SecurityProperties properties) {
        this(properties.twoPerson(), InstantSource.system());
    }

    Confirmations(boolean required, InstantSource clock) {
        this.required = required;
        this.clock = clock;
    }

    private static Subject subject(TransactionId transaction, Group.Resolution resolution) {
        return new Subject(transaction, resolution.participant(), resolution.outcome());
    }

    /**
     * Removes the confirmation once the branch is resolved. It is kept until then so that the second operator can
     * retry.
     */
    synchronized void remove(TransactionId transaction, Group.Resolution resolution) {
        pending.remove(subject(transaction, resolution));
    }

    /**
     * Returns the pending confirmation, recording it on the first submission, or empty if the branch may be resolved
     * now.
     */
    synchronized Optional<ConfirmationView> findOrRecordPending(
            TransactionId transaction, Group.Resolution resolution) {
        if (!required) {
            return Optional.empty();
        }
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        pending.values().removeIf(first -> !Instant.parse(first.confirmBefore()).isAfter(now));
        Subject subject = subject(transaction, resolution);
        ConfirmationView first = pending.get(subject);
        if (first != null && !first.by().equals(resolution.operator())) {
            return Optional.empty();
        }
        if (first == null) {
            first = new ConfirmationView(
                    resolution.operator(), now.plus(CONFIRMATION_WINDOW).toString());
            pending.put(subject, first);
            if (pending.size() > MAX_PENDING) {
                pending.remove(pending.keySet().iterator().next());
            }
            AUDIT.info(
                    "Branch resolution awaits confirmation by a second operator: transaction={} branch={}"
                            + " outcome={} by=\"{}\"",
                    transaction,
                    resolution.participant(),
                    resolution.outcome(),
                    resolution.operator());
        }
        return Optional.of(first);
    }
}
