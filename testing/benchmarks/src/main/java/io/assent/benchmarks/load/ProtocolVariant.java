package io.assent.benchmarks.load;

/** A commit protocol together with the way its votes are collected. */
public enum ProtocolVariant {
    /** The coordinator requests the votes and replicates the decision. */
    TWO_PHASE("Two-phase commit", "TWO_PHASE"),
    /** The initiator includes the votes in its commit request, so no PREPARE is sent. */
    VOTES_HANDED_OVER("Two-phase commit, votes handed over", "TWO_PHASE"),
    /** The decision is replicated, and known to all participants before the first of them commits. */
    THREE_PHASE("Three-phase commit", "THREE_PHASE"),
    /** Participants send their votes directly to the acceptors. */
    PAXOS_COMMIT("Paxos Commit", "PAXOS_COMMIT"),
    /** The leader relays the participants' votes to the acceptors. */
    VOTES_RELAYED("Paxos Commit, votes relayed", "PAXOS_COMMIT");

    private final String title;
    private final String protocol;

    ProtocolVariant(String title, String protocol) {
        this.title = title;
        this.protocol = protocol;
    }

    /** Returns the display name. */
    public String title() {
        return title;
    }

    /** The name of the protocol on the wire. */
    public String protocol() {
        return protocol;
    }

    /** Returns whether the commit request includes the votes. */
    boolean handsVotesOver() {
        return this == VOTES_HANDED_OVER;
    }

    /** Returns whether participants send their votes directly to the acceptors. */
    public boolean votesDirectly() {
        return this == PAXOS_COMMIT;
    }
}
