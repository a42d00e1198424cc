package io.assent.participant.initiator;

import io.assent.protocol.Protocol;
import java.time.Duration;
import java.util.function.Predicate;

/**
 * Internal: the attributes of a distributed transaction, such as its protocol, timeout and rollback rules.
 *
 * @param name a human-readable name for the work
 * @param protocol the commit protocol of a new transaction
 * @param timeout the timeout of a new transaction, from 100 ms to 24 h
 * @param propagation how an existing transaction is treated
 * @param repeatableCalls whether calls can safely be retried or left without a response
 * @param rollbackOn selects the exceptions that abort the transaction
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag that hides an element.
public record TransactionSettings(
        String name,
        Protocol protocol,
        Duration timeout,
        Propagation propagation,
        boolean repeatableCalls,
        Predicate<Throwable> rollbackOn) {

    /** The shortest timeout that the coordinators accept. */
    public static final Duration SHORTEST = Duration.ofMillis(100);

    /** The longest timeout that the coordinators accept. */
    public static final Duration LONGEST = Duration.ofHours(24);

    private static final int MAX_NAME_LENGTH = 128;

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

    /** Applies Spring's default rollback rule: unchecked exceptions and errors abort, checked exceptions do not. */
    public static boolean isUnchecked(Throwable failure) {
        return failure instanceof RuntimeException || failure instanceof Error;
    }
}
