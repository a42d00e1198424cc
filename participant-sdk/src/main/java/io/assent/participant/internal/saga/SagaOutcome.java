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
sealed interface SagaOutcome {

    /**
     * The work has returned normally, so a close of the saga is not premature.
     *
     * @param steps identifies the steps that have led to the result, or is empty if no result is stored
     */
    record Returned(String steps, @Nullable String result) implements SagaOutcome {

        @Override
        public String format() {
            return join("R", steps, result);
        }
    }

    /** The work has thrown an exception that the application has declared as final. */
    record Rejected(String type, @Nullable String message) implements SagaOutcome {

        private static final int MAX_MESSAGE_LENGTH = 4_000;

        static Rejected of(Throwable failure) {
            String message = failure.getMessage();
            return new Rejected(
                    failure.getClass().getName(), message == null ? null : storable(message, MAX_MESSAGE_LENGTH));
        }

        @Override
        public String format() {
            return join("X", type, message);
        }
    }

    String format();

    static SagaOutcome parse(String text) {
        String[] parts = text.substring(1).split("\n", 2);
        String rest = parts.length == 2 ? parts[1] : null;
        return text.startsWith("R") ? new Returned(parts[0], rest) : new Rejected(parts[0], rest);
    }

    /** Returns the beginning of a message, without the character that PostgreSQL cannot store. */
    static String storable(String message, int maxLength) {
        int length = Math.min(maxLength, message.codePointCount(0, message.length()));
        return message.substring(0, message.offsetByCodePoints(0, length)).replace('\0', ' ');
    }

    private static String join(String kind, String line, @Nullable String rest) {
        return kind + line + (rest == null ? "" : "\n" + rest);
    }
}
