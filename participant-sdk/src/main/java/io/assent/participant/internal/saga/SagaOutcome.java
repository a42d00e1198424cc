package io.assent.participant.internal.saga;

import org.jspecify.annotations.Nullable;

/**
 * How the first execution of a saga with an idempotency key has ended, as the key's row stores it (rule S22). Other
 * releases read the same rows, so the format is fixed: a letter, a first line, and optionally a second part.
 *
 * <pre>
 * R
 * R&lt;hash of the receipts&gt;
 * {"room":7}
 * Xcom.example.SoldOutException
 * The hotel has no room
 * </pre>
 */
sealed interface SagaOutcome permits ReturnedOutcome, RejectedOutcome {

    String format();

    static SagaOutcome parse(String text) {
        String[] parts = text.substring(1).split("\n", 2);
        String rest = parts.length == 2 ? parts[1] : null;
        return text.startsWith("R") ? new ReturnedOutcome(parts[0], rest) : new RejectedOutcome(parts[0], rest);
    }

    /** Returns the beginning of a message, without the character that PostgreSQL cannot store. */
    static String storable(String message, int maxLength) {
        int length = Math.min(maxLength, message.codePointCount(0, message.length()));
        return message.substring(0, message.offsetByCodePoints(0, length)).replace('\0', ' ');
    }

    static String join(String kind, String line, @Nullable String rest) {
        return kind + line + (rest == null ? "" : "\n" + rest);
    }
}
