package io.assent.cli.change;

/** The state of a change, and the result of its command. */
record Progress(boolean complete, String message) {

    static Progress done(String message) {
        return new Progress(true, message);
    }

    static Progress pending(String message) {
        return new Progress(false, message);
    }
}
