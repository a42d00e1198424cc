package io.assent.protocol.simulation;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.ParticipantBranch;
import io.assent.protocol.participant.Work;
import io.assent.protocol.paxoscommit.Acceptor;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.Ballot;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator.Place;
import io.assent.protocol.paxoscommit.Settlement;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.threephase.ThreePhaseCoordinator;
import io.assent.protocol.twophase.TwoPhaseCoordinator;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The hooks through which the simulator calls production code and selects the behavior of its models. The defaults
 * follow the rules. A mutant overrides a hook to remove one rule, so production code needs no switches.
 */
class Hooks {

    List<ApplyResult> apply(GroupState state, List<LogRecord> records, long author, long entryTerm) {
        if (author != entryTerm) {
            return state.apply(records, author, entryTerm);
        }
        List<ApplyResult> facts = new ArrayList<>();
        for (LogRecord record : records) {
            facts.add(apply(state, record, entryTerm));
        }
        state.advance(entryTerm);
        return facts;
    }

    ApplyResult apply(GroupState state, LogRecord record, long entryTerm) {
        return state.apply(record, entryTerm);
    }

    OutcomeReader.Result read(GroupState state, OutcomeReader.@Nullable BirthTable table, TransactionId id) {
        return OutcomeReader.read(state, table, id);
    }

    OutcomeReader.Status forBranch(OutcomeReader.Result response, String participant) {
        return response.forBranch(participant);
    }

    Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
        return role.on(event, now);
    }

    Step begin(Origin origin, Place place) {
        return switch (origin.id().protocol()) {
            case TWO_PHASE -> TwoPhaseCoordinator.begin(origin);
            case THREE_PHASE -> ThreePhaseCoordinator.begin(origin);
            case PAXOS_COMMIT -> PaxosCommitCoordinator.begin(origin, place);
        };
    }

    Step takeOver(OpenTransaction open, Origin origin, Place place) {
        return switch (origin.id().protocol()) {
            case TWO_PHASE -> TwoPhaseCoordinator.takeOver(open, origin);
            case THREE_PHASE -> ThreePhaseCoordinator.takeOver(open, origin);
            case PAXOS_COMMIT -> PaxosCommitCoordinator.takeOver(open, origin, place);
        };
    }

    @Nullable
    Step handOver(CoordinatorRole role) {
        return role.handOver();
    }

    /** Returns the deadline of a transaction on the clock of a leader that takes it over. */
    long deadline(OpenTransaction open, long now) {
        return open.deadlineAt(now);
    }

    /** Starts to recover a transaction that the acceptors hold and whose outcome is not logged. */
    Step recover(Origin origin, Place place) {
        return PaxosCommitCoordinator.recover(origin, place);
    }

    /** Whether acceptors seal a range before the horizon passes it. */
    boolean seals() {
        return true;
    }

    /** Whether acceptors seal a range before the floor passes it. */
    boolean sealsBeforeSettling() {
        return true;
    }

    /**
     * Whether a transaction holds back the floor and may get a ballot.
     *
     * @param role its state in the leader's table, if it is there
     */
    boolean isUndecided(Settlement settlement, GroupState state, TransactionId id, @Nullable CoordinatorRole role) {
        return settlement.isUndecided(id);
    }

    Step underSeal(PaxosCommitCoordinator role, Ballot ballot) {
        return role.underSeal(ballot);
    }

    /** Returns the number of acceptors to which a participant sends its vote directly, possibly 0. */
    int votesDirectly(String participant, int acceptors, Scheduler chance) {
        if (!chance.chance(0.6)) {
            return 0;
        }
        return chance.chance(0.7) ? acceptors / 2 + 1 : acceptors;
    }

    /** Passes a request to an acceptor. */
    Acceptor.Step accept(Acceptor acceptor, AcceptorId addressed, AcceptorRequest request) {
        return acceptor.on(addressed, request);
    }

    /** Whether an acceptor that dies loses its disk, and comes back under the same name. */
    boolean forgetsPromises() {
        return false;
    }

    /** Whether an acceptor whose directory was wiped comes back under its old identity. */
    boolean comesBackWiped() {
        return false;
    }

    /** Whether an acceptor truncates a torn record before it appends more records. */
    boolean cutsTornEnds() {
        return true;
    }

    /** Returns the result that a leader assumes for an append with an unknown result, or null to retry it. */
    @Nullable
    ApplyResult presumedResult(LogRecord record) {
        return null;
    }

    /**
     * Returns the term for a new ID, which is the leader's own term even if it has been deposed.
     *
     * @param seen the highest term that its node has seen
     */
    long birthTerm(long own, long seen) {
        return own;
    }

    /** Whether a leader briefly delays non-urgent records to batch them with others. */
    boolean delaysNonUrgentRecords() {
        return false;
    }

    /** Whether the read that precedes the abort of a prepared THREE_PHASE branch takes time, and can fail. */
    boolean delaysReadBeforeAbort() {
        return false;
    }

    /** Whether the response to a begin request with an idempotency key waits until its record is applied. */
    boolean awaitsKeyedBegin() {
        return true;
    }

    /** Whether a new leader takes over an open transaction from the log. */
    boolean claims(OpenTransaction open) {
        return true;
    }

    /** Whether a commit pause holds the request that has caused this step. By default no reader pauses commits. */
    boolean holds(LeaderProcess leader, CoordinatorRole before, Step step) {
        return false;
    }

    /** Whether a transaction leaves the leader's table. */
    boolean leaves(CoordinatorRole role) {
        return role.settled();
    }

    /** Called when a leader is deposed. Its table must stay unchanged. */
    void deposed(Map<TransactionId, ?> table) {}

    io.assent.protocol.participant.BranchStep participate(ParticipantBranch branch, BranchEvent event) {
        return branch.on(event);
    }

    /** Resumes a unit of work when it may write. By default it does not wait, and fails if its row is locked. */
    void awaitLock(ParticipantProcess process, RunningCall running, Runnable resume) {
        resume.run();
    }

    /** Whether a participant enlists its branch. */
    boolean enlistsItself() {
        return true;
    }

    /** Returns the call count of an enlistment. It is 0, because only the initiator knows which responses arrived. */
    int callsSeen(int calls) {
        return 0;
    }

    /** Whether a participant enlists its branch before it responds. */
    boolean enlistsBeforeResponding() {
        return true;
    }

    /** Whether a call succeeds although its enlistment failed. */
    boolean ignoresFailedEnlistment() {
        return false;
    }

    /** Whether the response to a logged enlistment waits until its record is applied. */
    boolean awaitsEnlistment() {
        return true;
    }

    /** Returns the work reported by a call that did not use the branch. It is null, so the call is not counted. */
    @Nullable
    Work workOfUntouched(@Nullable Work live) {
        return null;
    }

    /** Whether a call that has only read the uncommitted changes of a branch enlists that branch. */
    boolean enlistsAfterReading() {
        return true;
    }

    /** Whether a caller ignores the branch of a response that names another transaction. */
    boolean checksTransactionOfResponse() {
        return true;
    }

    /** Whether a branch inserts its row with its first work, instead of at commit. */
    boolean rowComesWithWork() {
        return true;
    }

    /** Whether an error of the database inside a call is noticed, though the application swallowed it. */
    boolean noticesErrors() {
        return true;
    }

    /** Whether a prepared branch keeps its connection. The database rolls the branch back otherwise. */
    boolean keepsConnection() {
        return true;
    }

    /** Whether branch rows are kept until the horizon passes them. */
    boolean keepsRows() {
        return true;
    }

    /** Whether inserting a branch's row checks the horizon stored in the database. */
    boolean checksHorizonBeforeWork() {
        return true;
    }

    /** Returns the branch that a rollback request affects. */
    TransactionId rollbackTarget(TransactionId told, Collection<TransactionId> prepared) {
        return told;
    }

    /** Whether a rolled back branch leaves a tombstone. */
    boolean writesTombstones() {
        return true;
    }

    /** Whether a participant persists the commit decision before it acknowledges PRE_COMMIT. */
    boolean persistsDecision() {
        return true;
    }

    /** Whether the error "no such branch" of a commit is read as success. */
    boolean takesMissingForCommitted() {
        return false;
    }

    /** Whether a one-phase commit writes the row of the branch in the same atomic step. */
    boolean provesOnePhase() {
        return true;
    }
}
