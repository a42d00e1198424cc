package io.assent.protocol.states;

import io.assent.protocol.Protocol;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedSet;

/** The state machines that have a page on the site: one for each role in each protocol. */
enum Role {
    TWO_PHASE_COORDINATOR(Protocol.TWO_PHASE, "the coordinator under two-phase commit"),
    THREE_PHASE_COORDINATOR(Protocol.THREE_PHASE, "the coordinator under three-phase commit"),
    TWO_PHASE_PARTICIPANT(Protocol.TWO_PHASE, "the participant under two-phase commit"),
    THREE_PHASE_PARTICIPANT(Protocol.THREE_PHASE, "the participant under three-phase commit"),
    PAXOS_COMMIT_COORDINATOR(Protocol.PAXOS_COMMIT, "the coordinator under Paxos Commit"),
    PAXOS_COMMIT_PARTICIPANT(Protocol.PAXOS_COMMIT, "the participant under Paxos Commit"),
    PAXOS_COMMIT_ACCEPTOR(Protocol.PAXOS_COMMIT, "the acceptor under Paxos Commit");

    private final Protocol protocol;
    private final String title;

    Role(Protocol protocol, String title) {
        this.protocol = protocol;
        this.title = title;
    }

    static Role coordinator(Protocol protocol) {
        return switch (protocol) {
            case TWO_PHASE -> TWO_PHASE_COORDINATOR;
            case THREE_PHASE -> THREE_PHASE_COORDINATOR;
            case PAXOS_COMMIT -> PAXOS_COMMIT_COORDINATOR;
        };
    }

    static Role participant(Protocol protocol) {
        return switch (protocol) {
            case TWO_PHASE -> TWO_PHASE_PARTICIPANT;
            case THREE_PHASE -> THREE_PHASE_PARTICIPANT;
            case PAXOS_COMMIT -> PAXOS_COMMIT_PARTICIPANT;
        };
    }

    /** Returns the two-phase role that shares this role's code, or this role if there is none. */
    Role decidedBySameCode() {
        if (this == PAXOS_COMMIT_COORDINATOR || accepts()) {
            return this;
        }
        return coordinates() ? TWO_PHASE_COORDINATOR : TWO_PHASE_PARTICIPANT;
    }

    String title() {
        return title;
    }

    /** Returns the introduction of the page. */
    String about() {
        if (this == PAXOS_COMMIT_COORDINATOR) {
            return "This page shows the states of one transaction at its leader, from begin, recovery or takeover until"
                    + " the transaction leaves the leader's table. The explored system has two acceptors and one"
                    + " competing proposer. The diagram omits the transitions to DEPOSED, DROPPED and EXPIRED.";
        }
        if (accepts()) {
            return """
                    This page shows the state that one acceptor holds for one transaction, across all of its Paxos \
                    instances. The state is persisted before each reply, so a restart does not change it. The tables \
                    show the acceptor's replies in parentheses.

                    | State | Meaning |
                    | --- | --- |
                    | UNKNOWN | The acceptor holds nothing for the transaction. |
                    | PROMISED | A ballot above 0 is promised, and no value is accepted. |
                    | VOTED | Votes are accepted at ballot 0. |
                    | ACCEPTED | Values are accepted at a ballot above 0. |
                    | LEARNED | The outcome is in the log, whatever the acceptor held before. |
                    | FORGOTTEN | The floor has passed the transaction. |
                    | ..., promised | A ballot above the accepted one is promised. The diagram omits this suffix. |
                    | ..., sealed | A seal that precedes a FORGET or SETTLED covers the transaction. |""";
        }
        return coordinates()
                ? "This page shows the states of one transaction at its leader, from begin or takeover until the"
                        + " transaction leaves the leader's table. The diagram omits the transitions to DEPOSED, DROPPED"
                        + " and EXPIRED, because results from the log can cause them in almost every state."
                : "This page shows the state of one branch as known to one participant instance. After a restart, the"
                        + " state is UNKNOWN until the instance reads the facts (F1 to F4) from the database.";
    }

    /** Returns the initial state, unless start transitions define it. */
    Optional<String> first() {
        return coordinates() ? Optional.empty() : Optional.of("UNKNOWN");
    }

    /** Returns a state's name in the diagram, which omits some suffixes. */
    String drawn(String state) {
        if (accepts()) {
            return state.replace(", promised", "");
        }
        int comma = state.indexOf(',');
        return coordinates() || comma < 0 ? state : state.substring(0, comma);
    }

    /** Returns whether the diagram shows the transition. The table shows all transitions. */
    boolean draws(Transition transition) {
        return !coordinates() || !List.of("DEPOSED", "DROPPED", "EXPIRED").contains(transition.to());
    }

    private boolean accepts() {
        return this == PAXOS_COMMIT_ACCEPTOR;
    }

    boolean coordinates() {
        return this == coordinator(protocol);
    }

    String fileName() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-') + ".md";
    }

    /** Finds all transitions of this role. */
    SortedSet<Transition> explore() {
        if (accepts()) {
            return new AcceptorExploration().transitions();
        }
        return coordinates()
                ? new CoordinatorExploration(protocol).transitions()
                : new BranchExploration(protocol).transitions();
    }
}
