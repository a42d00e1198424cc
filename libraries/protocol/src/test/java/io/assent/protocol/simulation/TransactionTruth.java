package io.assent.protocol.simulation;

import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.paxoscommit.Tally;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.OpenTransaction;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The actual state of a transaction in the log and the databases, against which responses are checked. */
final class TransactionTruth {

    /** The actual state of one branch. */
    static final class Branch {
        boolean prepared;
        boolean committed;
        boolean aborted;
        boolean saidAborted;
        boolean leftReadOnly;
        boolean toldCommitted;
        boolean toldAborted;
        boolean preCommitted;
        final Set<Integer> answered = new TreeSet<>();
    }

    final TransactionId id;
    long owner;
    boolean committed;
    boolean aborted;
    boolean acknowledged;
    /** Whether a PREPARE has been sent. */
    boolean asked;
    /** Whether the floor passed it while the log had no outcome for it. */
    boolean ruledOut;
    /** The acceptances that the acceptors have persisted, or null if there are none. */
    @Nullable
    Tally tally;
    /** Whether a wait for pre-commits timed out, or a branch committed because no coordinator responded. */
    boolean preCommitTimedOut;

    @Nullable
    String onePhase;

    @Nullable
    String saidCommitted;

    @Nullable
    String saidAborted;

    List<Member> members = List.of();
    /** The branches whose own enlistment a leader has confirmed, by participant. */
    final Map<String, Member> enlisted = new TreeMap<>();

    private final Map<String, Branch> branches = new TreeMap<>();

    TransactionTruth(TransactionId id) {
        this.id = id;
        owner = id.birthTerm();
    }

    Branch branch(String participant) {
        return branches.computeIfAbsent(participant, any -> new Branch());
    }

    Map<String, Branch> branches() {
        return branches;
    }

    /** Whether the participant is to commit: a member of the committed decision that voted YES. */
    boolean commits(String participant) {
        return committed && members.stream().anyMatch(m -> m.participant().equals(participant) && m.vote() == Vote.YES);
    }

    /** I21: a commit includes every enlisted branch, and the effects of every call whose response arrived. */
    void requireAllCallsIncluded() {
        branches.forEach((participant, branch) -> {
            if (!commits(participant) && !branch.answered.isEmpty()) {
                throw violation("I21", "committed without the answered calls of " + participant);
            }
        });
        for (String participant : enlisted.keySet()) {
            if (members.stream().noneMatch(member -> member.participant().equals(participant))) {
                throw violation("I21", "committed without the enlisted branch of " + participant);
            }
        }
    }

    /** L12: if a later leader could continue the active transaction, the log has every confirmed enlistment. */
    void requireEnlistmentsIn(GroupState state) {
        OpenTransaction open = state.open(id);
        if (open == null || open.phase() != OpenTransaction.Phase.ENROLLED || open.members() != null) {
            return;
        }
        for (Member confirmed : enlisted.values()) {
            if (!open.enlisted().contains(confirmed)) {
                throw violation("L12", "the log lacks the enlistment of " + confirmed.participant());
            }
        }
    }

    Violation violation(String invariant, String text) {
        return new Violation(invariant, text + " (" + id + ")");
    }
}
