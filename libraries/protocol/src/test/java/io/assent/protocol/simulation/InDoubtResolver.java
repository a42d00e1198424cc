package io.assent.protocol.simulation;

import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.BranchEvent.LookupOutcome;
import io.assent.protocol.participant.BranchStep;
import io.assent.protocol.participant.Facts;
import io.assent.protocol.participant.Notice;
import io.assent.protocol.participant.ParticipantBranch;
import io.assent.protocol.participant.PendingOperation;
import io.assent.protocol.simulation.ParticipantProcess.Slot;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.OutcomeReader.Status;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Resolves a simulated participant's in-doubt branches by querying the coordinators, and then its peers. */
final class InDoubtResolver {

    private static final long LOOK_UP_TIMEOUT = 400;
    private static final long PRE_COMMIT_TIMEOUT = 3_000;

    private final ParticipantProcess process;
    private final Simulation world;
    private final Scheduler scheduler;

    InDoubtResolver(ParticipantProcess process, Simulation world) {
        this.process = process;
        this.world = world;
        this.scheduler = world.scheduler();
    }

    /**
     * Takes a step of a branch. Unless the hooks delay it, the read before an abort (P16) passes at once if the database
     * has no commit decision for it to find.
     */
    BranchStep participate(ParticipantBranch branch, BranchEvent event) {
        BranchStep step = world.hooks().participate(branch, event);
        boolean passes = readsBeforeAbort(step)
                && !world.hooks().delaysReadBeforeAbort()
                && process.database().known(branch.transaction()) == null;
        return passes ? world.hooks().participate(step.next(), BranchEvent.FactsRead.of(Facts.PREPARED)) : step;
    }

    private static boolean readsBeforeAbort(BranchStep step) {
        PendingOperation operation = step.next().operation();
        return operation != null
                && step.actions().contains(new BranchAction.ReadFacts(false))
                && step.next().condition() instanceof BranchCondition.Prepared prepared
                && switch (operation.cause()) {
                    case PendingOperation.Learned learned -> !learned.committed();
                    // An unverified branch reads its facts for any message.
                    case PendingOperation.IncomingMessage incoming ->
                        incoming.message() instanceof Message.Abort && !prepared.unverified();
                    default -> false;
                };
    }

    /** Starts the lookups and the pre-commit timer if the branch needs them. */
    void begin(Slot slot) {
        if (slot.branch.condition() instanceof BranchCondition.PreCommitted && !slot.patient) {
            slot.patient = true;
            int since = process.life();
            scheduler.after(
                    world.clock(process.place()).lasts(PRE_COMMIT_TIMEOUT),
                    "patience",
                    () -> onPreCommitTimeout(slot, since));
        }
        if (slot.branch.isInDoubt() && !slot.lookingUp) {
            slot.lookingUp = true;
            lookUpLater(slot, process.life());
        }
    }

    private void lookUpLater(Slot slot, int since) {
        long pause = Math.min(8_000, 500L << Math.min(4, slot.lookUps++));
        scheduler.after(world.clock(process.place()).lasts(pause + scheduler.between(0, 200)), "look up", () -> {
            if (since != process.life() || !slot.branch.isInDoubt()) {
                slot.lookingUp = false;
                return;
            }
            if (world.config().mix().threePhase() + world.config().mix().paxos() > 0) {
                queryAllCoordinators(slot, since);
                lookUpLater(slot, since);
                return;
            }
            CoordinatorNode node = world.anyNode();
            TransactionId id = slot.branch.transaction();
            world.network().send(process.place(), node.id(), "look-up", () -> {
                Status status = lookUpOrForward(node, id);
                Horizon horizon = node.horizon();
                if (status != null) {
                    world.network()
                            .send(
                                    node.id(),
                                    process.place(),
                                    "look-up answer",
                                    () -> learned(slot, since, status, horizon));
                }
            });
            lookUpLater(slot, since);
        });
    }

    /** Looks up an outcome on a node. Once the faults have stopped, a pending lookup is forwarded to the leader. */
    private @Nullable Status lookUpOrForward(CoordinatorNode asked, TransactionId id) {
        Status proven = asked.lookUp(id, process.participant());
        if (proven == Status.PENDING && world.isHealed()) {
            for (CoordinatorNode node : world.nodes()) {
                if (node.isReady()) {
                    return node.lookUp(id, process.participant());
                }
            }
        }
        return proven;
    }

    /** Queries every coordinator, and notifies the branch if no outcome arrives in time. */
    private void queryAllCoordinators(Slot slot, int since) {
        TransactionId id = slot.branch.transaction();
        long question = ++slot.questions;
        slot.answered = false;
        for (CoordinatorNode node : world.nodes()) {
            world.network().send(process.place(), node.id(), "look-up", () -> {
                Status status = node.lookUp(id, process.participant());
                Horizon horizon = node.horizon();
                if (status != null) {
                    world.network().send(node.id(), process.place(), "look-up answer", () -> {
                        slot.answered |= question == slot.questions;
                        learned(slot, since, status, horizon);
                    });
                }
            });
        }
        scheduler.after(world.clock(process.place()).lasts(LOOK_UP_TIMEOUT), "no fact", () -> {
            if (process.has(slot, since) && question == slot.questions && !slot.isBusy()) {
                onLookupTimeout(slot);
            }
        });
    }

    private void onLookupTimeout(Slot slot) {
        process.feed(slot, new BranchEvent.OutcomeNotLearned(slot.answered));
        process.settle(slot);
    }

    /** Notifies the checker when a pre-committed branch is about to commit because no coordinator is reachable. */
    void mayFinishAlone(Slot slot, BranchEvent event) {
        PendingOperation operation = slot.branch.operation();
        if (operation != null
                && operation.cause() instanceof PendingOperation.FailedLookup left
                && !left.coordinatorReachable()
                && event instanceof BranchEvent.FactsRead read
                && read.facts() == Facts.PRE_COMMITTED) {
            world.checker().preCommitTimedOut(slot.branch.transaction());
            world.trace().moment("pre-committed branch finished alone");
        }
    }

    private void onPreCommitTimeout(Slot slot, int since) {
        if (process.has(slot, since)) {
            world.checker().preCommitTimedOut(slot.branch.transaction());
            process.feed(slot, new BranchEvent.PreCommitTimedOut());
            process.settle(slot);
        }
    }

    void queryPeers(Slot slot, BranchAction.QueryPeers question) {
        if (!world.config().mix().peers()) {
            return;
        }
        int since = process.life();
        TransactionId id = slot.branch.transaction();
        for (Member peer : question.peers()) {
            Message inquiry =
                    new Message.Inquire(id, peer.participant(), question.term(), false, process.participant());
            ParticipantProcess asked = world.processAt(peer, inquiry, 0);
            world.trace().line(process.name(), () -> "-> " + asked.name() + " " + world.describe(inquiry));
            Consumer<Reply> back = reply -> world.network()
                    .send(
                            asked.place(),
                            process.place(),
                            "peer's answer",
                            () -> peerAnswered(slot, since, question.term(), reply));
            world.network().send(process.place(), asked.place(), "inquiry", () -> asked.receive(inquiry, null, back));
        }
    }

    private void peerAnswered(Slot slot, int since, long term, Reply reply) {
        boolean here = process.has(slot, since) && !slot.isBusy();
        if (here && reply instanceof Reply.StateReported state) {
            boolean before = slot.branch.condition() instanceof BranchCondition.Prepared;
            process.feed(slot, new BranchEvent.PeerReplied(term, state));
            if (before && slot.branch.operation() != null) {
                world.trace().moment("peer termination decided: " + state.state());
            }
            process.settle(slot);
        } else if (reply instanceof Reply.StateReported state) {
            compareIfDropped(slot, new BranchEvent.PeerReplied(term, state));
        }
    }

    private void compareIfDropped(Slot slot, BranchEvent late) {
        if (slot.branch.mayBeDropped()) {
            world.trace().moment("an ended branch compares a late outcome");
            Contradictions.requireNone(slot.branch, late);
        }
    }

    private void learned(Slot slot, int since, Status status, @Nullable Horizon horizon) {
        LookupOutcome outcome = switch (status) {
            case COMMITTED -> LookupOutcome.COMMITTED;
            case ABORTED -> LookupOutcome.ABORTED;
            case EXPIRED -> LookupOutcome.EXPIRED;
            case PENDING, NEVER_ISSUED -> LookupOutcome.PENDING;
        };
        if (!process.has(slot, since)) {
            compareIfDropped(slot, new BranchEvent.OutcomeLearned(outcome));
            return;
        }
        process.learn(horizon);
        if (!slot.isBusy()) {
            world.trace().line(process.name(), () -> "learns " + world.name(slot.branch.transaction()) + " " + outcome);
            world.trace().moment("look-up answered " + outcome);
            process.feed(slot, new BranchEvent.OutcomeLearned(outcome));
            process.settle(slot);
        }
    }

    /** Handles a notice of the branch. An operator resolves an expired branch, and any other alert is a violation. */
    void note(Slot slot, Notice notice) {
        world.trace().moment("notice " + notice);
        TransactionId id = slot.branch.transaction();
        if (notice == Notice.EXPIRED_IN_DOUBT && world.operatorRollsBack(id, process.participant())) {
            int since = process.life();
            scheduler.after(10, "operator", () -> {
                if (since == process.life() && !slot.isBusy()) {
                    process.feed(slot, new BranchEvent.OutcomeLearned(LookupOutcome.ABORTED));
                    process.settle(slot);
                }
            });
        }
        if (notice.isAlert() && notice != Notice.EXPIRED_IN_DOUBT) {
            throw new Violation("P11", process.participant() + " raised " + notice + " for " + id);
        }
    }
}
