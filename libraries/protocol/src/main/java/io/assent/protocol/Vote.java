package io.assent.protocol;

/** A participant's response to PREPARE. */
public enum Vote {
    /** The branch is prepared. It can be committed even after a crash, and it will not decide on its own. */
    YES(0),
    /** The branch is rolled back and can never commit. */
    NO(1),
    /** The branch made no changes, has ended, and takes no part in the second phase (TWO_PHASE only). */
    READ_ONLY(2);

    private final int code;

    Vote(int code) {
        this.code = code;
    }

    /** Returns the stable code that represents this vote in log records. */
    public int code() {
        return code;
    }

    /**
     * Returns the vote with the given code.
     *
     * @throws IllegalArgumentException if the code is unknown
     */
    public static Vote ofCode(int code) {
        return switch (code) {
            case 0 -> YES;
            case 1 -> NO;
            case 2 -> READ_ONLY;
            default -> throw new IllegalArgumentException("Unknown vote code: " + code);
        };
    }
}
