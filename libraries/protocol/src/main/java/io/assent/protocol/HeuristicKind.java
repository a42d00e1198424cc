package io.assent.protocol;

/**
 * The kind of a heuristic outcome, in which a branch completed without, or contrary to, the coordinator's decision. The
 * constants correspond to XA_HEURCOM, XA_HEURRB, XA_HEURMIX and XA_HEURHAZ of X/Open XA.
 */
public enum HeuristicKind {
    COMMIT(0),
    ROLLBACK(1),
    MIXED(2),
    /** The branch may have completed heuristically, but the participant cannot determine how. */
    HAZARD(3);

    private final int code;

    HeuristicKind(int code) {
        this.code = code;
    }

    /** Returns the stable code that represents this kind in log records. */
    public int code() {
        return code;
    }

    /**
     * Returns the kind with the given code.
     *
     * @throws IllegalArgumentException if the code is unknown
     */
    public static HeuristicKind ofCode(int code) {
        return switch (code) {
            case 0 -> COMMIT;
            case 1 -> ROLLBACK;
            case 2 -> MIXED;
            case 3 -> HAZARD;
            default -> throw new IllegalArgumentException("Unknown heuristic kind code: " + code);
        };
    }
}
