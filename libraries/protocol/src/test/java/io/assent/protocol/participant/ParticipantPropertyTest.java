package io.assent.protocol.participant;

import static org.assertj.core.api.Assertions.fail;

import io.assent.protocol.Outcome;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchEvent.LookupOutcome;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import io.assent.protocol.states.Visits;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a branch's replies match the state of its resource, and that a prepared branch ends only on a decision.
 * Each run mixes messages, work, deadlines and restarts at random, against a model resource that fails and loses
 * responses. A failure reports its seed and event history. Set {@code -Dassent.property.seed} and
 * {@code -Dassent.property.runs} to run other seeds.
 */
@Tag("P1")
@Tag("P2")
@Tag("P4")
@Tag("1.7")
class ParticipantPropertyTest {

    private static final long FIRST = Long.getLong("assent.property.seed", 1);
    private static final long RUNS = Long.getLong("assent.property.runs", 3_000);
    private static final int STEPS = 60;
    private static final List<LookupOutcome> OUTCOMES = List.of(LookupOutcome.values());

    @Test
    void repliesMatchTheResourceAndPreparedWorkEndsOnlyOnADecisionUnderRandomFaults() {
        for (long seed = FIRST; seed < FIRST + RUNS; seed++) {
            new Run(seed).play();
        }
    }

    /** One random run with a branch, its model resource and the messages sent to it. */
    private static final class Run {
        private final long seed;
        private final Random random;
        private final List<Object> history = new ArrayList<>();
        private ParticipantBranch branch = ParticipantBranch.unknown(BranchScript.T, BranchScript.BANK, false);

        // The resource.
        private boolean live;
        private boolean prepared;
        private boolean committed;
        private boolean tombstoned;

        // The decisions and the last message that the branch has received.
        private boolean commitReceived;
        private boolean onePhaseReceived;
        private boolean abortReceived;
        private Message last = BranchScript.inquire(false);

        Run(long seed) {
            this.seed = seed;
            random = new Random(seed);
        }

        void play() {
            if (random.nextInt(4) > 0) {
                prepared();
            }
            for (int step = 0; step < STEPS; step++) {
                BranchEvent event = next();
                if (event == null) {
                    restart();
                } else {
                    handle(event);
                }
            }
        }

        /** Tries to prepare the branch. Most runs start here, because random events rarely lead to a YES vote. */
        private void prepared() {
            handle(new BranchEvent.WorkRequested(null, true, true));
            Work work = branch.work();
            if (work != null && work.running()) {
                handle(new BranchEvent.UnitEnded(true));
                last = BranchScript.prepare();
                handle(new BranchEvent.MessageReceived(last));
            }
        }

        /** Returns a random external event, or null for a restart. */
        private BranchEvent next() {
            Work work = branch.work();
            if (work != null && work.running() && random.nextInt(3) > 0) {
                return new BranchEvent.UnitEnded(random.nextInt(5) > 0);
            }
            return switch (random.nextInt(16)) {
                case 0, 1, 2 -> work != null && work.running() ? new BranchEvent.DeadlinePassed() : work();
                case 3 -> new BranchEvent.DeadlinePassed();
                case 4 ->
                    work != null && work.running() ? new BranchEvent.DeadlinePassed() : new BranchEvent.VoteRequested();
                case 5 -> learned();
                case 6 -> prepared ? new BranchEvent.FoundPrepared(null, null) : new BranchEvent.DeadlinePassed();
                case 7 -> null;
                default -> message();
            };
        }

        private BranchEvent work() {
            String token = random.nextInt(3) == 0 ? BranchScript.TOKEN : null;
            return new BranchEvent.WorkRequested(token, random.nextBoolean(), random.nextInt(4) > 0);
        }

        private BranchEvent learned() {
            LookupOutcome outcome = OUTCOMES.get(random.nextInt(OUTCOMES.size()));
            commitReceived |= outcome == LookupOutcome.COMMITTED;
            abortReceived |= outcome == LookupOutcome.ABORTED;
            return new BranchEvent.OutcomeLearned(outcome);
        }

        private BranchEvent message() {
            Message message = switch (random.nextInt(8)) {
                case 0, 1 -> BranchScript.prepare(BranchScript.TOKEN, 1 + random.nextInt(2));
                case 2 -> BranchScript.prepareOfTerm(4 + random.nextInt(3), null, null);
                case 3 -> BranchScript.commit();
                case 4 -> BranchScript.onePhase();
                case 5 -> BranchScript.abort();
                case 6 -> BranchScript.inquire(random.nextBoolean());
                default -> BranchScript.commit("bank-b");
            };
            commitReceived |= message.equals(BranchScript.commit());
            onePhaseReceived |= message instanceof Message.CommitOnePhase;
            abortReceived |= message instanceof Message.Abort || message.equals(BranchScript.commit("bank-b"));
            last = message;
            return new BranchEvent.MessageReceived(message);
        }

        private void restart() {
            history.add("restart");
            live = false;
            branch = ParticipantBranch.unknown(BranchScript.T, BranchScript.BANK, false);
        }

        private void handle(BranchEvent first) {
            BranchEvent event = first;
            while (event != null) {
                history.add(event);
                BranchStep step = branch.on(event);
                Visits.step(branch, event, step);
                branch = step.next();
                event = execute(step.actions());
            }
        }

        /** Runs the actions and returns the last result, or null if there is none or the process crashed. */
        private BranchEvent execute(List<BranchAction> actions) {
            BranchEvent report = null;
            for (BranchAction action : actions) {
                check(report == null, "an action follows one that reports");
                history.add(action);
                switch (action) {
                    case BranchAction.Reporting reporting -> report = resource(reporting);
                    case BranchAction.Reply reply -> checkReply(reply.reply());
                    case BranchAction.ReportVote vote -> check(vote.vote() != Vote.YES || prepared, "a vote of YES");
                    default -> {}
                }
            }
            if (report != null && random.nextInt(12) == 0) {
                restart();
                return null;
            }
            return report;
        }

        // The resource.

        private BranchEvent resource(BranchAction.Reporting action) {
            boolean succeeds = random.nextInt(8) > 0;
            boolean responseArrives = random.nextInt(8) > 0;
            return switch (action) {
                case BranchAction.BeginWork a -> begin(succeeds);
                case BranchAction.EndAndPrepare a -> prepare(succeeds, responseArrives);
                case BranchAction.CommitPrepared a -> new BranchEvent.CommitEnded(commit(succeeds) && responseArrives);
                case BranchAction.CommitOnePhase a ->
                    new BranchEvent.CommitEnded(commitOnePhase(succeeds) && responseArrives);
                case BranchAction.RollBackLive a -> {
                    live = false;
                    yield new BranchEvent.RollbackEnded();
                }
                case BranchAction.RollBack a -> {
                    live = false;
                    check(
                            !prepared || abortReceived || onePhaseReceived,
                            "a prepared branch is rolled back without a decision");
                    prepared &= !succeeds;
                    yield new BranchEvent.RollbackEnded();
                }
                case BranchAction.WriteTombstone a ->
                    new BranchEvent.TombstoneEnded(writeTombstone(succeeds, responseArrives));
                case BranchAction.WriteKnown a -> throw new AssertionError("not in two-phase commit: " + a);
                case BranchAction.ReadFacts a -> BranchEvent.FactsRead.of(responseArrives ? facts() : Facts.UNREADABLE);
            };
        }

        private BranchEvent begin(boolean succeeds) {
            Obstacle obstacle = succeeds ? null : Obstacle.FAILED;
            if (committed || tombstoned || prepared) {
                obstacle = committed ? Obstacle.COMMITTED : tombstoned ? Obstacle.TOMBSTONE : Obstacle.KEY_HELD;
            }
            live |= obstacle == null;
            return obstacle == null
                    ? new BranchEvent.WorkBegan(BranchScript.TOKEN, 0)
                    : new BranchEvent.WorkNotBegun(obstacle);
        }

        private BranchEvent prepare(boolean succeeds, boolean responseArrives) {
            check(live, "prepare without a live branch");
            live = false;
            prepared = succeeds;
            PrepareResult certain = succeeds ? PrepareResult.PREPARED : PrepareResult.FAILED;
            return new BranchEvent.PrepareEnded(responseArrives ? certain : PrepareResult.UNKNOWN);
        }

        private boolean commit(boolean succeeds) {
            check(commitReceived || onePhaseReceived, "a prepared branch commits without a decision");
            boolean commits = prepared && succeeds;
            prepared &= !commits;
            committed |= commits;
            return commits;
        }

        private boolean commitOnePhase(boolean succeeds) {
            check(onePhaseReceived && live, "a branch commits in one phase without a decision");
            live = false;
            committed |= succeeds;
            return succeeds;
        }

        private TombstoneResult writeTombstone(boolean succeeds, boolean responseArrives) {
            if (committed || prepared || live) {
                return committed ? TombstoneResult.COMMITTED : TombstoneResult.KEY_HELD;
            }
            tombstoned |= succeeds;
            return succeeds && responseArrives ? TombstoneResult.STANDS : TombstoneResult.UNKNOWN;
        }

        private Facts facts() {
            if (prepared) {
                return Facts.PREPARED;
            }
            return committed ? Facts.COMMITTED : tombstoned ? Facts.ABORTED : Facts.NONE;
        }

        // Checks of the replies.

        private void checkReply(Reply reply) {
            check(!(committed && tombstoned), "the branch is committed and aborted");
            switch (reply) {
                case Reply.Voted r -> check(r.vote() == Vote.YES ? prepared : tombstoned || prepared, "the vote");
                case Reply.Acknowledged r ->
                    check(last instanceof Message.Commit ? committed || tombstoned : tombstoned, "ACK");
                case Reply.OutcomeReported r ->
                    check(r.outcome() == Outcome.COMMITTED ? committed : tombstoned, "the outcome");
                case Reply.StateReported r -> check(matchesResource(r.state()), "the state");
                case Reply.Heuristic r -> check(committed || tombstoned || !prepared, "the heuristic outcome");
                case Reply.Expired r -> check(false, "EXPIRED above every horizon");
            }
        }

        private boolean matchesResource(BranchState state) {
            boolean fence = last instanceof Message.Inquire inquire && inquire.fence();
            return switch (state) {
                case NOT_VOTED -> !fence;
                case PREPARED -> prepared;
                case PRE_COMMITTED -> false;
                case COMMITTED -> committed;
                case ABORTED -> tombstoned;
                case UNKNOWN -> true;
            };
        }

        private void check(boolean holds, String what) {
            if (!holds) {
                String lines = history.stream().map(Object::toString).collect(Collectors.joining("\n"));
                fail("seed %s: check failed (%s) after%n%s", seed, what, lines);
            }
        }
    }
}
