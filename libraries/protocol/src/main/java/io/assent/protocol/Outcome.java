package io.assent.protocol;

/** The final result of a transaction or of one of its branches. An outcome never changes once it is known. */
public enum Outcome {
    COMMITTED(1),
    ABORTED(2);

    private final int code;

    Outcome(int code) {
        this.code = code;
    }

    /** Returns the stable code that represents this outcome in log records. It fits in two bits and is never 0. */
    public int code() {
        return code;
    }

    /**
     * Returns the outcome with the given code.
     *
     * @throws IllegalArgumentException if the code is unknown
     */
    public static Outcome ofCode(int code) {
        return switch (code) {
            case 1 -> COMMITTED;
            case 2 -> ABORTED;
            default -> throw new IllegalArgumentException("Unknown outcome code: " + code);
        };
    }
}
