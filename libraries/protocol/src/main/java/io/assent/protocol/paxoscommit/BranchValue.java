package io.assent.protocol.paxoscommit;

/** A value that can be chosen in the Paxos instance of one participant. */
public enum BranchValue {
    /** The participant is prepared. */
    PREPARED(1),
    /**
     * The participant is not prepared or did not vote in time, so the transaction aborts. This value is never proposed
     * at ballot 0 (Q5).
     */
    ABORTED(2);

    private final int code;

    BranchValue(int code) {
        this.code = code;
    }

    /** Returns the stable code that represents this value in acceptor records. */
    int code() {
        return code;
    }

    /**
     * Returns the value with the given code.
     *
     * @throws IllegalArgumentException if the code is unknown
     */
    static BranchValue ofCode(int code) {
        return switch (code) {
            case 1 -> PREPARED;
            case 2 -> ABORTED;
            default -> throw new IllegalArgumentException("Unknown branch value code: " + code);
        };
    }
}
