package io.assent.protocol.simulation;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.paxoscommit.AcceptorRecord;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorState;
import io.assent.protocol.paxoscommit.RegistrarValue;
import io.assent.protocol.paxoscommit.Tally;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.OutcomeReader.Status;
import io.assent.protocol.state.TransactionStatus;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Checks the safety invariants of a {@link Simulation} at every event that can violate one. */
final class InvariantChecker {

    private final Map<TransactionId, TransactionTruth> transactions = new LinkedHashMap<>();
    private final Map<Horizon, TransactionId> births = new TreeMap<>();
    private final Map<Integer, List<ApplyResult>> factsAt = new TreeMap<>();
    private final Map<Integer, Integer> stateAt = new TreeMap<>();
    private final Map<String, TransactionId> keys = new LinkedHashMap<>();
    private final List<TransactionId> born = new ArrayList<>();
    private Horizon horizon = Horizon.NONE;
    private int lastIndex;

    private static void require(boolean holds, String invariant, TransactionTruth truth, String text) {
        if (!holds) {
            throw truth.violation(invariant, text);
        }
    }

    TransactionTruth truth(TransactionId id) {
        return transactions.computeIfAbsent(id, TransactionTruth::new);
    }

    Collection<TransactionTruth> transactions() {
        return transactions.values();
    }

    // Transaction IDs.

    /** Returns all IDs in the order in which they were issued. */
    List<TransactionId> born() {
        return born;
    }

    void issued(TransactionId id) {
        TransactionId other = births.put(Horizon.of(id), id);
        born.add(id);
        require(other == null, "I19", truth(id), "term and sequence number repeat");
    }

    void findByKey(String key, TransactionId id) {
        TransactionId other = keys.put(key, id);
        boolean same = other == null || other.equals(id) || horizon.covers(other) || horizon.covers(id);
        require(same, "I14", truth(id), "one key began two transactions");
    }

    // The log.

    /** Checks an entry that a replica has applied, and returns whether it is the first replica to apply it. */
    boolean applied(GroupState state, int index, long term, List<LogRecord> records, List<ApplyResult> facts) {
        List<ApplyResult> known = factsAt.putIfAbsent(index, facts);
        if (known != null && !known.equals(facts)) {
            throw new Violation("I10", "replicas differ at index " + index + ": " + known + ", " + facts);
        }
        if (index <= lastIndex) {
            return false;
        }
        lastIndex = index;
        for (int i = 0; i < records.size(); i++) {
            firstApplied(state, term, records.get(i), facts.get(i));
            if (records.get(i) instanceof LogRecord.OfTransaction record) {
                truth(record.transaction()).requireEnlistmentsIn(state);
            }
        }
        return true;
    }

    /** Compares the bytes of the states of all replicas at some indices. */
    void stateAt(int index, byte[] bytes) {
        int hash = Arrays.hashCode(bytes);
        Integer known = stateAt.putIfAbsent(index, hash);
        if (known != null && known != hash) {
            throw new Violation("I10", "states of replicas differ at index " + index);
        }
    }

    private void firstApplied(GroupState state, long term, LogRecord record, ApplyResult result) {
        switch (record) {
            case LogRecord.Decided r -> decided(truth(r.transaction()), r.members(), term, result);
            case LogRecord.Aborted r -> {
                if (result == Known.ABORTED) {
                    aborted(truth(r.transaction()));
                }
            }
            case LogRecord.Adopted r -> {
                if (result == Known.APPLIED) {
                    requireUndecided(truth(r.transaction()));
                    truth(r.transaction()).owner = term;
                }
            }
            case LogRecord.OnePhase r -> {
                if (result == Known.ONE_PHASE) {
                    truth(r.transaction()).onePhase = r.member().participant();
                }
            }
            case LogRecord.OnePhaseResult r -> onePhaseResult(truth(r.transaction()), r.outcome(), result);
            case LogRecord.HeuristicReported r ->
                throw new Violation("P11", "a heuristic outcome without an operator: " + r);
            case LogRecord.Forgotten r -> forgotten(state.horizon());
            case LogRecord.Enrolled r -> {
                boolean opens = r.transaction().protocol() != Protocol.PAXOS_COMMIT;
                if (result == Known.APPLIED && opens) {
                    requireUndecided(truth(r.transaction()));
                } else if (result instanceof ApplyResult.KeyOf) {
                    aborted(truth(r.transaction()));
                }
            }
            case LogRecord.Enlisted r -> {
                if (result == Known.APPLIED) {
                    requireUndecided(truth(r.transaction()));
                }
            }
            case LogRecord.Acknowledged r -> {}
            case LogRecord.Learned r -> {
                if (result instanceof Known) {
                    learned(truth(r.transaction()), r);
                }
            }
            case LogRecord.HeuristicResolved r -> {}
            case LogRecord.Acceptors r -> {}
            case LogRecord.Holders r -> {}
            case LogRecord.Version r -> {}
            case LogRecord.OfCluster r -> {}
            case LogRecord.RowsChanged r -> {}
            case LogRecord.Settled r -> settled(state);
            case LogRecord.Founded r -> {}
        }
    }

    /** Q3: a logged outcome must have been chosen by the acceptors, except for a commit without members. */
    private static void learned(TransactionTruth truth, LogRecord.Learned record) {
        if (record.members().isEmpty() && record.outcome() == Outcome.COMMITTED) {
            truth.committed = true;
            truth.requireAllCallsIncluded();
        }
        boolean chosen = record.outcome() == Outcome.COMMITTED ? truth.committed : truth.aborted;
        require(chosen, "Q3", truth, record.outcome() + " learned that no acceptors chose");
    }

    /** Counts a record that an acceptor has persisted, and checks the outcome if one is chosen. */
    void accepted(AcceptorList acceptors, AcceptorId from, AcceptorState state, AcceptorRecord record) {
        TransactionTruth truth = truth(state.transaction());
        Tally tally = truth.tally == null ? Tally.of(acceptors) : truth.tally;
        switch (record) {
            case AcceptorRecord.Voted r -> {
                RegistrarValue known = r.registered() != null
                        ? r.registered()
                        : state.registrar() == null ? null : state.registrar().value();
                if (known instanceof RegistrarValue.Registered registered) {
                    tally = tally.with(
                            from, new AcceptorReply.VotesAccepted(state.transaction(), registered, r.prepared()));
                }
            }
            case AcceptorRecord.Accepted r -> tally = tally.with(from, r.ballot(), r.proposal());
            default -> {}
        }
        truth.tally = tally;
        try {
            chosen(truth, tally);
        } catch (IllegalStateException e) {
            throw new Violation("I2", e.getMessage());
        }
    }

    private void chosen(TransactionTruth truth, Tally tally) {
        Outcome outcome = tally.outcome();
        require(outcome == null || !truth.ruledOut, "I22", truth, "an outcome was chosen below the floor");
        if (outcome == Outcome.ABORTED && !truth.aborted) {
            aborted(truth);
        }
        RegistrarValue.Registered registered = tally.registered();
        if (outcome != Outcome.COMMITTED || truth.committed || registered == null) {
            return;
        }
        truth.committed = true;
        truth.members = registered.participants().stream()
                .map(address ->
                        Member.of(address.participant(), address.endpoint()).withVote(Vote.YES))
                .toList();
        require(!truth.aborted, "I2", truth, "chosen to commit after it was chosen to abort");
        require(
                truth.saidAborted == null,
                "I9",
                truth,
                "chosen to commit after ABORTED was said by " + truth.saidAborted);
        for (Member member : truth.members) {
            TransactionTruth.Branch branch = truth.branch(member.participant());
            require(branch.prepared, "I3", truth, "chosen to commit without the vote of " + member.participant());
            require(!branch.aborted, "I1", truth, "chosen to commit after " + member.participant() + " rolled back");
            require(!branch.toldAborted, "I9", truth, "chosen to commit after its branch was told ABORTED");
        }
        truth.requireAllCallsIncluded();
    }

    private static void requireUndecided(TransactionTruth truth) {
        require(!truth.aborted && !truth.committed, "I11", truth, "open again after its outcome stood in the log");
    }

    private void decided(TransactionTruth truth, List<Member> members, long term, ApplyResult result) {
        if (result != Known.COMMITTED || truth.committed) {
            return;
        }
        require(truth.onePhase == null, "I3", truth, "decided, though its member was told to commit by itself");
        require(term == truth.owner, "I8", truth, "decided in term " + term + ", owned by term " + truth.owner);
        truth.committed = true;
        truth.members = members;
        require(!truth.aborted, "I2", truth, "decided after it was aborted in the log");
        require(truth.saidAborted == null, "I9", truth, "committed after ABORTED was said by " + truth.saidAborted);
        for (Member member : members) {
            TransactionTruth.Branch branch = truth.branch(member.participant());
            boolean voted = member.vote() == Vote.YES
                    ? branch.prepared
                    : member.vote() == Vote.READ_ONLY && branch.leftReadOnly;
            require(voted, "I3", truth, "decided without the vote of " + member.participant());
            if (member.vote() == Vote.YES) {
                require(!branch.aborted, "I1", truth, "decided after " + member.participant() + " rolled back");
                require(!branch.toldAborted, "I9", truth, "committed after its branch was told ABORTED");
            }
        }
        truth.requireAllCallsIncluded();
    }

    private void aborted(TransactionTruth truth) {
        require(!truth.committed, "I2", truth, "aborted after it was committed");
        require(truth.saidCommitted == null, "I6", truth, "aborted after COMMITTED was said");
        truth.aborted = true;
    }

    private void onePhaseResult(TransactionTruth truth, Outcome outcome, ApplyResult result) {
        if (truth.onePhase == null || truth.committed || truth.aborted) {
            return;
        }
        TransactionTruth.Branch branch = truth.branch(truth.onePhase);
        if (result == Known.COMMITTED) {
            require(branch.committed, "I3", truth, "one-phase commit noted that did not happen");
            truth.committed = true;
            truth.members = List.of(Member.of(truth.onePhase, "").withVote(Vote.YES));
            truth.requireAllCallsIncluded();
        } else if (result == Known.ABORTED && outcome == Outcome.ABORTED) {
            require(!branch.committed, "I1", truth, "one-phase abort noted, and it committed");
            aborted(truth);
        }
    }

    /** From now on, every replica may report ABORTED for a transaction at or below the floor that it does not find. */
    private void settled(GroupState state) {
        for (TransactionId id : born) {
            if (id.protocol().asksAcceptors()
                    && state.floor().covers(id)
                    && state.read(id) instanceof TransactionStatus.Absent) {
                truth(id).ruledOut = true;
                require(!truth(id).committed && !truth(id).aborted, "I22", truth(id), "settled before it was learned");
            }
        }
    }

    private void forgotten(Horizon next) {
        horizon = next;
        for (TransactionId id : births.values()) {
            if (!horizon.covers(id)) {
                return;
            }
            TransactionTruth truth = truth(id);
            for (Member member : truth.members) {
                if (truth.commits(member.participant())) {
                    require(
                            truth.branch(member.participant()).committed,
                            "I13",
                            truth,
                            "forgotten before " + member.participant() + " committed");
                }
            }
            require(truth.onePhase == null || truth.committed || truth.aborted, "I13", truth, "forgotten undecided");
        }
    }

    // Responses and messages.

    /** Checks an outcome that a coordinator reports. */
    void answered(String source, GroupState state, TransactionId id, Status status) {
        TransactionTruth truth = truth(id);
        switch (status) {
            case COMMITTED -> {
                require(isCommitted(truth), "I7", truth, "COMMITTED said by " + source + " before it was");
                require(truth.saidAborted == null, "I2", truth, "COMMITTED after ABORTED was said");
                truth.saidCommitted = source;
            }
            case ABORTED -> {
                require(!truth.committed, "I9", truth, "ABORTED said by " + source + ", and it is committed");
                require(truth.saidCommitted == null, "I2", truth, "ABORTED after COMMITTED was said");
                String member = truth.onePhase;
                require(
                        member == null || !truth.branch(member).committed,
                        "I9",
                        truth,
                        "ABORTED said by " + source + ", and its only member committed");
                truth.saidAborted = source;
            }
            case EXPIRED -> require(state.horizon().covers(id), "I6", truth, "EXPIRED above the horizon");
            case NEVER_ISSUED ->
                require(!id.equals(births.get(Horizon.of(id))), "I6", truth, "said to be never issued");
            case PENDING -> {}
        }
    }

    private static boolean isCommitted(TransactionTruth truth) {
        return truth.committed || (truth.onePhase != null && truth.branch(truth.onePhase).committed);
    }

    void answeredBranch(String source, TransactionId id, String participant, Status status) {
        TransactionTruth truth = truth(id);
        TransactionTruth.Branch branch = truth.branch(participant);
        if (status == Status.COMMITTED) {
            require(truth.commits(participant), "I2", truth, "branch " + participant + " told COMMITTED by " + source);
            require(!branch.toldAborted, "I2", truth, "branch " + participant + " told COMMITTED after ABORTED");
            branch.toldCommitted = true;
        } else if (status == Status.ABORTED) {
            require(!truth.commits(participant), "I9", truth, "branch " + participant + " told ABORTED by " + source);
            require(!branch.toldCommitted, "I2", truth, "branch " + participant + " told ABORTED after COMMITTED");
            branch.toldAborted = true;
        }
    }

    /** Records that an initiator has received COMMITTED, so the commit must never be lost. */
    void acknowledged(TransactionId id) {
        truth(id).acknowledged = true;
    }

    /** Checks that a leader sends a decision only after its node has applied it or the acceptors have chosen it. */
    void sent(GroupState sender, Message message) {
        TransactionId id = message.transaction();
        TransactionTruth truth = truth(id);
        TransactionStatus standing = sender.read(id);
        boolean undecided = standing instanceof TransactionStatus.Open open
                && !open.transaction().isTerminal();
        boolean onePhase = standing instanceof TransactionStatus.Open open
                && open.transaction().phase() == OpenTransaction.Phase.ONE_PHASE;
        boolean absent = standing instanceof TransactionStatus.Absent;
        boolean acceptorsDecide = id.protocol() == Protocol.PAXOS_COMMIT;
        switch (message) {
            case Message.Commit m
            when acceptorsDecide -> require(truth.committed, "I7", truth, "COMMIT sent before it was chosen");
            case Message.Abort m
            when acceptorsDecide ->
                require(truth.aborted || !truth.asked, "Q8", truth, "ABORT sent before it was chosen");
            case Message.Commit m ->
                require(!absent && !undecided && truth.committed, "I7", truth, "COMMIT sent before it was applied");
            case Message.CommitOnePhase m ->
                require(
                        !absent && (onePhase || !undecided),
                        "I7",
                        truth,
                        "COMMIT_ONE_PHASE sent before it was applied");
            case Message.Abort m -> require(!undecided || onePhase, "I7", truth, "ABORT sent before it was applied");
            case Message.Prepare m -> truth.asked = true;
            case Message.PreCommit m ->
                require(!absent && !undecided && truth.committed, "I7", truth, "PRE_COMMIT sent before it was applied");
            case Message.Inquire m -> {}
        }
    }

    // Databases.

    void prepared(String participant, TransactionId id) {
        TransactionTruth truth = truth(id);
        TransactionTruth.Branch branch = truth.branch(participant);
        require(!branch.saidAborted, "I12", truth, participant + " prepared after it had said that it is aborted");
        require(!branch.committed, "I13", truth, participant + " prepared what it had committed and forgotten");
        branch.prepared = true;
    }

    void leftReadOnly(String participant, TransactionId id) {
        truth(id).branch(participant).leftReadOnly = true;
    }

    /** Checks a final rollback: a tombstone was written, or a prepared branch was rolled back. */
    void rolledBack(String participant, TransactionId id) {
        TransactionTruth truth = truth(id);
        TransactionTruth.Branch branch = truth.branch(participant);
        require(!truth.commits(participant), "I1", truth, participant + " rolled back a committed transaction");
        require(!branch.committed, "I2", truth, participant + " rolled back after it committed");
        branch.aborted = true;
    }

    /** Records that a participant voted NO, reported ABORTED or acknowledged an abort. */
    void saidAborted(String participant, TransactionId id) {
        truth(id).branch(participant).saidAborted = true;
    }

    /** Checks a participant's acknowledgement of COMMIT or ABORT. */
    void acknowledgedBy(String participant, TransactionId id) {
        TransactionTruth truth = truth(id);
        boolean done = truth.branch(participant).committed || !truth.commits(participant);
        require(done, "I13", truth, participant + " acknowledged before it committed");
    }

    /** Checks that a commit decision persisted by a participant includes that participant. */
    void preCommitted(String participant, TransactionId id) {
        TransactionTruth truth = truth(id);
        require(truth.commits(participant), "I3", truth, participant + " knows of a commit that does not name it");
        truth.branch(participant).preCommitted = true;
    }

    /** Records that a leader or participant has stopped waiting for all members to pre-commit. */
    void preCommitTimedOut(TransactionId id) {
        truth(id).preCommitTimedOut = true;
    }

    /** I18: unless the wait timed out, all members have pre-committed before the first branch commits. */
    private static void requireAllPreCommitted(TransactionTruth truth) {
        boolean first = truth.branches().values().stream().noneMatch(branch -> branch.committed);
        if (truth.id.protocol() != Protocol.THREE_PHASE || !first || truth.preCommitTimedOut) {
            return;
        }
        for (Member member : truth.members) {
            String participant = member.participant();
            boolean knows = !truth.commits(participant) || truth.branch(participant).preCommitted;
            require(knows, "I18", truth, "an effect shows while " + participant + " is uncertain");
        }
    }

    void committed(String participant, TransactionId id, Set<Integer> effects) {
        TransactionTruth truth = truth(id);
        TransactionTruth.Branch branch = truth.branch(participant);
        boolean told = truth.commits(participant) || participant.equals(truth.onePhase);
        require(told, "I3", truth, participant + " committed without a decision that names it");
        require(!truth.aborted, "I1", truth, participant + " committed an aborted transaction");
        require(truth.saidAborted == null, "I1", truth, participant + " committed after ABORTED was said");
        require(!branch.committed, "I2", truth, participant + " committed twice");
        require(!branch.saidAborted, "I2", truth, participant + " committed after it had said that it is aborted");
        require(
                effects.equals(branch.answered),
                "I21",
                truth,
                participant + " committed the calls " + effects + ", answered were " + branch.answered);
        requireAllPreCommitted(truth);
        branch.committed = true;
    }

    /** Checks that the effect of a call is committed only once. */
    void effectCommitted(String participant, TransactionId id, boolean first) {
        require(first, "I14", truth(id), participant + " committed the effect of one call twice");
    }

    void callAnswered(String participant, TransactionId id, int effect) {
        truth(id).branch(participant).answered.add(effect);
    }

    // The end of a healed run.

    @Nullable
    String unfinished() {
        for (TransactionTruth truth : transactions.values()) {
            if (truth.acknowledged && !isCommitted(truth)) {
                return truth.id + " was acknowledged and is not committed";
            }
            for (Member member : truth.members) {
                if (truth.commits(member.participant()) && !truth.branch(member.participant()).committed) {
                    return truth.id + " is not committed at " + member.participant();
                }
            }
        }
        return null;
    }
}
