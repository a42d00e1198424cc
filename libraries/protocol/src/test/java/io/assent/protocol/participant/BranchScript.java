package io.assent.protocol.participant;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchAction.EndAndPrepare;
import io.assent.protocol.participant.BranchEvent.FactsRead;
import io.assent.protocol.participant.BranchEvent.PrepareEnded;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.BranchEvent.TombstoneEnded;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import io.assent.protocol.states.Visits;
import java.util.List;

/**
 * Drives one branch through the participant's state machine. Static methods create starting states, messages and
 * expected replies. The {@code expect} methods check the actions of the last step. The {@code complete} methods check
 * that the branch requested an operation on its resource, and then report the result to the branch.
 */
final class BranchScript {

    static final String BANK = "bank-a";
    static final String TOKEN = "k3";
    static final TransactionId T = id(Protocol.TWO_PHASE);

    static final int TERM = 5;

    private ParticipantBranch branch;
    private List<BranchAction> actions = List.of();

    private BranchScript(ParticipantBranch branch) {
        this.branch = branch;
    }

    static TransactionId id(Protocol protocol) {
        return TransactionId.issue(
                new TransactionId.Birth(0, 77, TERM, 3),
                protocol,
                1,
                new IncarnationKey(new byte[IncarnationKey.LENGTH]));
    }

    // Starting states: the rows of table 1.7 of the rules

    static BranchScript unknown() {
        return new BranchScript(ParticipantBranch.unknown(T, BANK, false));
    }

    static BranchScript unknown(TransactionId transaction) {
        return new BranchScript(ParticipantBranch.unknown(transaction, BANK, false));
    }

    static BranchScript belowHorizon() {
        return new BranchScript(ParticipantBranch.unknown(T, BANK, true));
    }

    /** Returns a live branch that has completed one call. */
    static BranchScript working() {
        return running().on(new BranchEvent.UnitEnded(true)).expectNoActions();
    }

    /** Returns a live branch that has completed one read-only call, and so has no branch row. */
    static BranchScript workingReadOnly() {
        return runningReadOnly().on(new BranchEvent.UnitEnded(true)).expectNoActions();
    }

    /** Returns a live branch that is still running its first call, which is read-only. */
    static BranchScript runningReadOnly() {
        return unknown()
                .on(new BranchEvent.WorkRequested(null, true, false))
                .expectActions(new BranchAction.BeginWork(true, false))
                .on(new BranchEvent.WorkBegan(TOKEN, 0))
                .expectActions(new BranchAction.GrantWork());
    }

    /** Returns a live branch that is still running a unit of work in its first call. */
    static BranchScript running() {
        return unknown()
                .on(new BranchEvent.WorkRequested(null, true, true))
                .expectActions(new BranchAction.BeginWork(true, true))
                .on(new BranchEvent.WorkBegan(TOKEN, 0))
                .expectActions(new BranchAction.GrantWork());
    }

    static BranchScript prepared() {
        return working()
                .receive(prepare())
                .expectActions(new EndAndPrepare())
                .on(new PrepareEnded(PrepareResult.PREPARED))
                .expectActions(voted(Vote.YES));
    }

    /** Returns a prepared branch that was recovered after a restart, without its token and call count. */
    static BranchScript recovered() {
        return unknown().on(new BranchEvent.FoundPrepared(null, null)).expectNoActions();
    }

    static BranchScript committed() {
        return prepared()
                .receive(commit())
                .expectActions(new BranchAction.CommitPrepared())
                .on(new BranchEvent.CommitEnded(true))
                .expectActions(acknowledged());
    }

    static BranchScript aborted() {
        return unknown()
                .receive(abort())
                .completeEmptyRead()
                .completeRollbackAndTombstone()
                .expectActions(acknowledged());
    }

    // Events and assertions

    BranchScript on(BranchEvent event) {
        BranchStep step = branch.on(event);
        Visits.step(branch, event, step);
        branch = step.next();
        actions = step.actions();
        return this;
    }

    BranchScript receive(Message message) {
        return on(new BranchEvent.MessageReceived(message));
    }

    BranchScript expectActions(BranchAction... expected) {
        assertThat(actions).containsExactly(expected);
        return this;
    }

    BranchScript expectNoActions() {
        return expectActions();
    }

    BranchScript expectNotice(Notice notice) {
        return expectActions(new BranchAction.ReportNotice(notice));
    }

    BranchScript completeRead(Facts facts) {
        expectActions(new BranchAction.ReadFacts(false));
        return on(FactsRead.of(facts));
    }

    BranchScript completeEmptyRead() {
        return completeRead(Facts.NONE);
    }

    /** Expects and completes a rollback of live or prepared work, and then the tombstone write. */
    BranchScript completeRollbackAndTombstone() {
        return expectActions(new BranchAction.RollBack())
                .on(new BranchEvent.RollbackEnded())
                .completeTombstone();
    }

    /** Expects and completes a rollback of live work only, and then the tombstone write. */
    BranchScript completeLiveRollbackAndTombstone() {
        return expectActions(new BranchAction.RollBackLive())
                .on(new BranchEvent.RollbackEnded())
                .completeTombstone();
    }

    BranchScript completeTombstone() {
        return expectActions(new BranchAction.WriteTombstone()).on(new TombstoneEnded(TombstoneResult.STANDS));
    }

    ParticipantBranch branch() {
        return branch;
    }

    // Messages, as the leader of the birth term sends them after one completed call

    static Message prepare() {
        return prepare(TOKEN, 1);
    }

    static Message prepare(String token, Integer calls) {
        return prepareOfTerm(TERM, token, calls);
    }

    static Message prepareOfTerm(long term, String token, Integer calls) {
        return new Message.Prepare(T, BANK, term, members(BANK, "bank-b"), 10_000, token, calls);
    }

    static Message commit() {
        return commit(BANK, "bank-b");
    }

    static Message commit(String... members) {
        return new Message.Commit(T, BANK, TERM, members(members));
    }

    static Message onePhase() {
        return onePhase(TOKEN, 1);
    }

    static Message onePhase(String token, Integer calls) {
        return new Message.CommitOnePhase(T, BANK, TERM, token, calls);
    }

    static Message abort() {
        return new Message.Abort(T, BANK, TERM);
    }

    static Message inquire(boolean fence) {
        return new Message.Inquire(T, BANK, TERM, fence, null);
    }

    static List<Member> members(String... names) {
        return List.of(names).stream()
                .map(name -> Member.of(name, "http://127.0.0.1/" + name))
                .toList();
    }

    // Expected replies

    static BranchAction voted(Vote vote) {
        return new BranchAction.Reply(new Reply.Voted(T, BANK, vote, null));
    }

    /** Returns the NO vote of a branch that stays prepared. */
    static BranchAction votedNoButPrepared(String why) {
        return new BranchAction.Reply(new Reply.Voted(
                T,
                BANK,
                Vote.NO,
                "The branch remains prepared, but does not match the calls that the initiator made: " + why));
    }

    /** Returns the NO vote of a branch that has rolled back. */
    static BranchAction votedNo(String why) {
        return new BranchAction.Reply(new Reply.Voted(T, BANK, Vote.NO, "The branch was rolled back: " + why));
    }

    /** Returns the ABORTED reply to a one-phase commit. */
    static BranchAction abortedInOnePhase(String why) {
        return new BranchAction.Reply(
                new Reply.OutcomeReported(T, BANK, Outcome.ABORTED, "The branch was rolled back: " + why));
    }

    static BranchAction acknowledged() {
        return new BranchAction.Reply(new Reply.Acknowledged(T, BANK));
    }

    static BranchAction outcome(Outcome outcome) {
        return new BranchAction.Reply(new Reply.OutcomeReported(T, BANK, outcome));
    }

    static BranchAction state(BranchState state) {
        return new BranchAction.Reply(new Reply.StateReported(T, BANK, state, List.of()));
    }

    static BranchAction heuristic(io.assent.protocol.HeuristicKind kind) {
        return new BranchAction.Reply(new Reply.Heuristic(T, BANK, kind));
    }

    static BranchAction expired() {
        return new BranchAction.Reply(new Reply.Expired(T, BANK));
    }
}
