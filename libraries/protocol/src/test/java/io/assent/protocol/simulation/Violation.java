package io.assent.protocol.simulation;

/** Thrown when a simulation violates an invariant. */
public final class Violation extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final String invariant;

    public Violation(String invariant, String message) {
        super(invariant + ": " + message);
        this.invariant = invariant;
    }

    /** Returns the invariant's ID in {@code docs/internals/rules.md}. */
    public String invariant() {
        return invariant;
    }
}
