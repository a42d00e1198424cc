package io.assent.transport;

/** Thrown at startup if the name or the value of a property is wrong. */
public class InvalidPropertyException extends IllegalArgumentException {

    private final String description;
    private final String action;

    InvalidPropertyException(String description, String action) {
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
