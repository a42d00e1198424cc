package io.assent.participant;

/** Thrown to fail startup when the service's configuration or database is unsuitable. */
public final class StartupRefusedException extends RuntimeException {

    private final String action;

    /**
     * Creates the exception.
     *
     * @param description a sentence that describes the problem
     * @param action a sentence that describes the remedy
     */
    public StartupRefusedException(String description, String action) {
        super(description);
        this.action = action;
    }

    /** Returns the suggested remedy. */
    public String action() {
        return action;
    }
}
