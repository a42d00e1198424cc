package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.security.SecurityProperties;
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
public final class TwoPersonRule {

    private static final Duration CONFIRMATION_WINDOW = Duration.ofMinutes(10);

    /** The limit on pending confirmations, beyond which the oldest is evicted. It is far above normal use. */
    private static final int MAX_PENDING = 1_000;

    private static final Logger AUDIT = LoggerFactory.getLogger("assent.audit");

    private final boolean required;
    private final InstantSource clock;
    private final Map<String, ConfirmationView> pending = new LinkedHashMap<>();

    @Autowired
    TwoPersonRule(SecurityProperties properties) {
        this(properties.twoPerson(), InstantSource.system());
    }

    TwoPersonRule(boolean required, InstantSource clock) {
        this.required = required;
        this.clock = clock;
    }

    private static String subject(TransactionId transaction, Group.Resolution resolution) {
        return "transaction=" + transaction + " branch=" + resolution.participant() + " outcome="
                + resolution.outcome();
    }

    /**
     * Removes the confirmation once the branch is resolved. It is kept until then so that the second operator can
     * retry.
     */
    void remove(TransactionId transaction, Group.Resolution resolution) {
        remove(subject(transaction, resolution));
    }

    /** Removes the confirmation of an action that has been executed. */
    public synchronized void remove(String subject) {
        pending.remove(subject);
    }

    /**
     * Returns the pending confirmation, recording it on the first submission, or empty if the branch may be resolved
     * now.
     */
    Optional<ConfirmationView> findOrRecordPending(TransactionId transaction, Group.Resolution resolution) {
        return findOrRecordPending("Branch resolution", subject(transaction, resolution), resolution.operator());
    }

    /**
     * Does the same for any action.
     *
     * @param action the kind of action, for the audit log
     * @param subject identifies the action, as key-value pairs for the audit log
     */
    public synchronized Optional<ConfirmationView> findOrRecordPending(String action, String subject, String operator) {
        if (!required) {
            return Optional.empty();
        }
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        pending.values().removeIf(first -> !Instant.parse(first.confirmBefore()).isAfter(now));
        ConfirmationView first = pending.get(subject);
        if (first != null && !first.by().equals(operator)) {
            return Optional.empty();
        }
        if (first == null) {
            first = new ConfirmationView(operator, now.plus(CONFIRMATION_WINDOW).toString());
            pending.put(subject, first);
            if (pending.size() > MAX_PENDING) {
                pending.remove(pending.keySet().iterator().next());
            }
            AUDIT.info("{} awaits confirmation by a second operator: {} by=\"{}\"", action, subject, operator);
        }
        return Optional.of(first);
    }
}
