package io.assent.benchmarks.participant;

/** The response behavior of a participant, selected by the first segment of its endpoint path. */
public enum ResponseMode {
    /** Responds immediately. */
    PROMPT("/participants"),
    /** Responds immediately and also sends its votes to the acceptors (Paxos Commit). */
    DIRECT("/direct");

    private final String path;

    ResponseMode(String path) {
        this.path = path;
    }

    /** Returns the path prefix of the endpoints with this behavior. */
    String path() {
        return path;
    }
}
