package io.assent.transport;

/** Thrown at startup if a property names an unusable secret or SSL bundle. */
public final class SecurityPropertyException extends IllegalArgumentException {

    private final String description;
    private final String action;

    SecurityPropertyException(String description, String action) {
        super(description + " " + action);
        this.description = description;
        this.action = action;
    }

    /** Returns what is wrong. The text never contains a secret. */
    public String description() {
        return description;
    }

    /** Returns what the operator should change. */
    public String action() {
        return action;
    }
}
