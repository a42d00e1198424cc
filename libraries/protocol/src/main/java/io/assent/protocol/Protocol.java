package io.assent.protocol;

/**
 * The atomic commit protocol of a transaction. It is chosen when the transaction begins, is encoded in the transaction
 * id, and cannot change.
 */
public enum Protocol {
    /** Two-phase commit with presumed abort (Mohan, Lindsay, Obermarck 1986). */
    TWO_PHASE(0),
    /** Three-phase commit with a replicated decision (based on Skeen 1981). */
    THREE_PHASE(1),
    /** Paxos Commit (Gray and Lamport 2006). */
    PAXOS_COMMIT(2);

    private final int code;

    Protocol(int code) {
        this.code = code;
    }

    /** Returns the stable code, 0 to 3, that represents this protocol in transaction ids and log records. */
    public int code() {
        return code;
    }

    /**
     * Returns whether acceptors decide the outcome, with the log only recording their choice (Q7). Such a transaction
     * may be committed even though the log has no record of it (Q4).
     */
    public boolean asksAcceptors() {
        return switch (this) {
            case TWO_PHASE, THREE_PHASE -> false;
            case PAXOS_COMMIT -> true;
        };
    }

    /**
     * Returns whether members persist the commit decision before any of them is sent COMMIT. If so, a member that
     * cannot reach a coordinator may learn the decision from its peers (T1), and a member that knows the decision may
     * commit on its own.
     */
    public boolean preCommits() {
        return switch (this) {
            case TWO_PHASE, PAXOS_COMMIT -> false;
            case THREE_PHASE -> true;
        };
    }

    /** Returns whether the protocol allows votes before PREPARE, READ_ONLY votes and one-phase commit (section 1.5). */
    public boolean allowsShortcuts() {
        return switch (this) {
            case TWO_PHASE -> true;
            case THREE_PHASE, PAXOS_COMMIT -> false;
        };
    }

    /**
     * Returns the protocol with the given code.
     *
     * @throws IllegalArgumentException if the code is unknown
     */
    public static Protocol ofCode(int code) {
        return switch (code) {
            case 0 -> TWO_PHASE;
            case 1 -> THREE_PHASE;
            case 2 -> PAXOS_COMMIT;
            default -> throw new IllegalArgumentException("Unknown commit protocol code: " + code);
        };
    }
}
