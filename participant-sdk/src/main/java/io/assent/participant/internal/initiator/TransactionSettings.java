package io.assent.participant.internal.initiator;

import io.assent.participant.initiator.Propagation;
import io.assent.protocol.Protocol;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of a distributed transaction, such as its protocol, timeout and rollback rules.
 *
 * @param name a human-readable name for the work
 * @param protocol the commit protocol of a new transaction
 * @param timeout the timeout of a new transaction, from 100 ms to 24 h
 * @param propagation how an existing transaction is treated
 * @param repeatableCalls whether calls can safely be retried or left without a response
 * @param rollbackOn selects the exceptions that abort the transaction
 * @param labels the labels of a new transaction
 */
public record TransactionSettings(
        String name,
        Protocol protocol,
        Duration timeout,
        Propagation propagation,
        boolean repeatableCalls,
        Predicate<Throwable> rollbackOn,
        Map<String, String> labels) {

    /** The shortest timeout that the coordinators accept. */
    public static final Duration SHORTEST = Duration.ofMillis(100);

    /** The longest timeout that the coordinators accept. */
    public static final Duration LONGEST = Duration.ofHours(24);

    private static final int MAX_NAME_LENGTH = 128;

    /** The coordinators accept one more label, which the SDK reserves for the fingerprint of an idempotency key. */
    private static final int MAX_LABELS = 15;

    private static final int MAX_LABEL_NAME_LENGTH = 64;
    private static final int MAX_LABEL_VALUE_LENGTH = 256;

    /**
     * Validates the timeout, and truncates a long name to its last 128 characters.
     *
     * @throws IllegalArgumentException if the timeout is out of range
     */
    public TransactionSettings {
        if (timeout.compareTo(SHORTEST) < 0 || timeout.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException(
                    "The transaction timeout must be between 100ms and 24h, but is " + timeout);
        }
        name = name.length() > MAX_NAME_LENGTH ? name.substring(name.length() - MAX_NAME_LENGTH) : name;
    }

    /** Creates settings without labels. */
    public TransactionSettings(
            String name,
            Protocol protocol,
            Duration timeout,
            Propagation propagation,
            boolean repeatableCalls,
            Predicate<Throwable> rollbackOn) {
        this(name, protocol, timeout, propagation, repeatableCalls, rollbackOn, Map.of());
    }

    /**
     * Returns settings in which a label has this value, or is absent if the value is null or blank. A long value is
     * truncated, because the application's data must not fail the transaction.
     *
     * @throws IllegalArgumentException if the label's name is invalid, or there are too many labels
     */
    public TransactionSettings withLabel(String label, @Nullable String value) {
        // A colon is forbidden because a search by label uses it to separate the name from the value.
        if (label.isBlank()
                || label.length() > MAX_LABEL_NAME_LENGTH
                || label.contains(":")
                || label.startsWith("assent.")) {
            throw new IllegalArgumentException("The label name \"" + label + "\" of " + name + " is invalid. Use 1 to "
                    + MAX_LABEL_NAME_LENGTH + " characters without a colon, and without the prefix \"assent.\".");
        }
        Map<String, String> changed = new HashMap<>(labels);
        if (value == null || value.isBlank()) {
            changed.remove(label);
        } else {
            int length = Math.min(MAX_LABEL_VALUE_LENGTH, value.codePointCount(0, value.length()));
            changed.put(label, value.substring(0, value.offsetByCodePoints(0, length)));
        }
        if (changed.size() > MAX_LABELS) {
            throw new IllegalArgumentException(name + " has more than " + MAX_LABELS + " labels. Remove some.");
        }
        return new TransactionSettings(
                name, protocol, timeout, propagation, repeatableCalls, rollbackOn, Map.copyOf(changed));
    }

    /** Applies Spring's default rollback rule: unchecked exceptions and errors abort, checked exceptions do not. */
    public static boolean isUnchecked(Throwable failure) {
        return failure instanceof RuntimeException || failure instanceof Error;
    }
}
