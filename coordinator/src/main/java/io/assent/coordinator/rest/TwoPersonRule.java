package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.security.SecurityProperties;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ConfirmationView;
import io.assent.protocol.api.PendingResolutionsView;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;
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

    /** The limit on pending confirmations, beyond which the oldest is evicted. Retiring a service can need thousands. */
    private static final int MAX_PENDING = 10_000;

    private static final Logger AUDIT = LoggerFactory.getLogger("assent.audit");

    private final boolean required;
    private final InstantSource clock;
    private final SequencedMap<String, Pending> pending = new LinkedHashMap<>();

    /** The first submission of an action. Only that of a branch has a resolution. */
    private record Pending(String by, Instant confirmBefore, Group.@Nullable Resolution resolution) {}

    @Autowired
    TwoPersonRule(SecurityProperties properties) {
        this(properties.twoPerson(), InstantSource.system());
    }

    TwoPersonRule(boolean required, InstantSource clock) {
        this.required = required;
        this.clock = clock;
    }

    private static String subject(TransactionId transaction, Group.Resolution resolution) {
        return prefixOf(transaction) + "branch=" + resolution.participant() + " outcome=" + resolution.outcome();
    }

    private static String prefixOf(TransactionId transaction) {
        return "transaction=" + transaction + " ";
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
        return findOrRecord("Branch resolution", subject(transaction, resolution), resolution.operator(), resolution);
    }

    /**
     * Does the same for any action.
     *
     * @param action the kind of action, for the audit log
     * @param subject identifies the action, as key-value pairs for the audit log
     */
    public Optional<ConfirmationView> findOrRecordPending(String action, String subject, String operator) {
        return findOrRecord(action, subject, operator, null);
    }

    private synchronized Optional<ConfirmationView> findOrRecord(
            String action, String subject, String operator, Group.@Nullable Resolution resolution) {
        if (!required) {
            return Optional.empty();
        }
        Instant now = expire();
        Pending first = pending.get(subject);
        if (first != null && !first.by().equals(operator)) {
            return Optional.empty();
        }
        if (first == null) {
            first = new Pending(operator, now.plus(CONFIRMATION_WINDOW), resolution);
            pending.put(subject, first);
            if (pending.size() > MAX_PENDING) {
                pending.pollFirstEntry();
            }
            AUDIT.info("{} awaits confirmation by a second operator: {} by=\"{}\"", action, subject, operator);
        }
        return Optional.of(
                new ConfirmationView(first.by(), first.confirmBefore().toString()));
    }

    /** Removes the expired confirmations, and returns the current time. */
    private Instant expire() {
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        pending.values().removeIf(first -> !first.confirmBefore().isAfter(now));
        return now;
    }

    /** Returns a confirmed resolution with the name of its first operator. */
    synchronized Group.Resolution withFirstOperator(TransactionId transaction, Group.Resolution resolution) {
        Pending first = pending.get(subject(transaction, resolution));
        return new Group.Resolution(
                resolution.participant(),
                resolution.outcome(),
                resolution.operator(),
                resolution.reason(),
                resolution.caller(),
                first == null ? null : first.by());
    }

    synchronized PendingResolutionsView pendingOf(TransactionId transaction) {
        expire();
        String prefix = prefixOf(transaction);
        List<PendingResolutionsView.Entry> entries = new ArrayList<>();
        pending.forEach((subject, first) -> {
            Group.Resolution resolution = first.resolution();
            if (resolution != null && subject.startsWith(prefix)) {
                entries.add(new PendingResolutionsView.Entry(
                        resolution.participant(),
                        resolution.outcome().name(),
                        first.by(),
                        resolution.reason(),
                        first.confirmBefore().toString()));
            }
        });
        return new PendingResolutionsView(entries);
    }
}
