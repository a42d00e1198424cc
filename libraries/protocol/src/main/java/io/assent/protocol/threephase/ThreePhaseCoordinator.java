package io.assent.protocol.threephase;

import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.Acknowledgements;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.twophase.TwoPhaseCoordinator;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The leader's state machine for one transaction that uses three-phase commit (based on Skeen 1981).
 *
 * <p>The decision is made exactly as in two-phase commit, by a record in the replicated log. Once the commit record is
 * applied and irrevocable, the leader sends PRE_COMMIT to every member that voted YES. It sends COMMIT after all of
 * them have persisted the decision. A pre-committed member can therefore finish without a coordinator, and no member
 * ever has to guess. In the classical protocol a timeout decides, which can produce conflicting outcomes during a
 * network partition.
 *
 * <p>A member that does not acknowledge PRE_COMMIT in time delays only itself: the others are then sent COMMIT.
 *
 * @param decision the two-phase state machine that determines the outcome
 * @param preCommitted the members that have acknowledged PRE_COMMIT
 * @param preCommitTimedOut whether the wait for the remaining PRE_COMMIT acknowledgements has timed out
 */
public record ThreePhaseCoordinator(TwoPhaseCoordinator decision, List<String> preCommitted, boolean preCommitTimedOut)
        implements CoordinatorRole {

    public ThreePhaseCoordinator {
        preCommitted = List.copyOf(preCommitted);
    }

    /**
     * Begins a transaction. Only a ready leader may call this, for its own term (L1). A transaction with an idempotency
     * key is written to the log immediately.
     */
    public static Step begin(Origin origin) {
        return wrap(TwoPhaseCoordinator.begin(origin));
    }

    /**
     * Takes over an open transaction that a new leader found in its applied state (table 1.3). PRE_COMMIT
     * acknowledgements are not logged, so PRE_COMMIT is sent again for a committed transaction.
     *
     * @param origin the new leader's term, together with the times from the log record
     */
    public static Step takeOver(OpenTransaction found, Origin origin) {
        return wrap(TwoPhaseCoordinator.takeOver(found, origin));
    }

    private static Step wrap(Step first) {
        ThreePhaseCoordinator next = new ThreePhaseCoordinator((TwoPhaseCoordinator) first.next(), List.of(), false);
        return new Step(next, first.append(), next.pendingMessages(), first.rejection());
    }

    @Override
    public Step on(CoordinatorEvent event, long now) {
        if (event instanceof CoordinatorEvent.TimerFired && phase() == Phase.PRE_COMMITTING) {
            return step(new ThreePhaseCoordinator(decision, preCommitted, true), List.of());
        }
        if (event instanceof CoordinatorEvent.Replied r
                && r.sent() instanceof Message.PreCommit
                && r.reply() instanceof Reply.Acknowledged reply) {
            return step(withPreCommitAck(r.sent(), reply.branch()), List.of());
        }
        Step decided = decision.on(event, now);
        ThreePhaseCoordinator next =
                new ThreePhaseCoordinator((TwoPhaseCoordinator) decided.next(), preCommitted, preCommitTimedOut);
        return decided.rejection() == null
                ? step(next, decided.append())
                : new Step(next, decided.append(), List.of(), decided.rejection());
    }

    @Override
    public @Nullable Step handOver() {
        Step logged = decision.handOver();
        return logged == null
                ? null
                : step(
                        new ThreePhaseCoordinator((TwoPhaseCoordinator) logged.next(), preCommitted, preCommitTimedOut),
                        logged.append());
    }

    private Step step(ThreePhaseCoordinator next, List<LogRecord.OfTransaction> append) {
        return Step.between(this, next, append, null);
    }

    private ThreePhaseCoordinator withPreCommitAck(Message sent, String participant) {
        boolean awaited = phase() != Phase.DEPOSED
                && sent.term() == origin().term()
                && member(participant).isPresent()
                && !preCommitted.contains(participant);
        return awaited
                ? new ThreePhaseCoordinator(
                        decision,
                        Stream.concat(preCommitted.stream(), Stream.of(participant))
                                .toList(),
                        preCommitTimedOut)
                : this;
    }

    // Outgoing messages.

    @Override
    public List<Message> pendingMessages() {
        if (decision.phase() != Phase.COMMITTING) {
            return decision.pendingMessages();
        }
        boolean all = allPreCommitted();
        List<Message> pendingMessages = new ArrayList<>();
        for (Message commit : decision.pendingMessages()) {
            boolean memberPreCommitted = hasPreCommitted(commit.branch());
            if (all || (preCommitTimedOut && memberPreCommitted)) {
                pendingMessages.add(commit);
            } else if (!memberPreCommitted) {
                pendingMessages.add(preCommit(commit.branch()));
            }
        }
        return pendingMessages;
    }

    private Message preCommit(String participant) {
        return new Message.PreCommit(id(), participant, origin().term(), members());
    }

    private boolean allPreCommitted() {
        return members().stream()
                .filter(m -> m.vote() == Vote.YES)
                .map(Member::participant)
                .allMatch(p -> hasPreCommitted(p) || progress().acknowledged().contains(p));
    }

    @Override
    public boolean hasPreCommitted(String participant) {
        return preCommitted.contains(participant);
    }

    @Override
    public Phase phase() {
        Phase phase = decision.phase();
        return phase == Phase.COMMITTING && !preCommitTimedOut && !allPreCommitted() ? Phase.PRE_COMMITTING : phase;
    }

    // Accessors that delegate to the two-phase state.

    @Override
    public Origin origin() {
        return decision.origin();
    }

    @Override
    public List<Member> members() {
        return decision.members();
    }

    @Override
    public Acknowledgements progress() {
        return decision.progress();
    }

    @Override
    public @Nullable AbortReason reason() {
        return decision.reason();
    }

    @Override
    public long decidedAt() {
        return decision.decidedAt();
    }

    @Override
    public boolean settled() {
        return decision.settled();
    }
}
