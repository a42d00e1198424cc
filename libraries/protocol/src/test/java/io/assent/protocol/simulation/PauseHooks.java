package io.assent.protocol.simulation;

import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.pause.PauseQueue;
import io.assent.protocol.pause.PauseRefusal;
import io.assent.protocol.pause.PauseScope;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.OpenTransaction;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds commit pauses to a simulation: a {@link PauseQueue} for each leader, and two {@link PauseReader}s. The queues
 * run on the nodes' wall clocks, which can jump. A mutant overrides one of the methods that are not private.
 */
class PauseHooks extends Hooks {

    private static final long MAX_WAIT = 1_000;

    final Simulation world;
    private final Scheduler scheduler;
    private final IdentityHashMap<LeaderProcess, Pauses> byLeader = new IdentityHashMap<>();

    PauseHooks(long seed, RunConfig.Mix mix) {
        scheduler = new Scheduler(seed);
        world = new Simulation(scheduler, RunConfig.of(scheduler, mix, Faults.of(seed, mix)), this, false);
        for (int reader = 1; reader <= 2; reader++) {
            scheduler.after(
                    scheduler.between(300, 900), "reader", new PauseReader(this, world.places() - reader)::start);
        }
    }

    /** Passes a request for a pause to a node's leader, which may be deposed. A refused reader gets no ticket. */
    void begin(CoordinatorNode node, long key, PauseScope scope, long limit, LongConsumer ticket) {
        LeaderProcess leader = node.leader();
        if (leader != null && leader.isAlive()) {
            byLeader.computeIfAbsent(leader, any -> new Pauses(node, leader)).begin(key, scope, limit, ticket);
        }
    }

    /** Passes the end of a pause to a node's leader, which responds with the ticket only if the pause has lasted. */
    void end(CoordinatorNode node, long key, LongConsumer ticket) {
        Pauses pauses = byLeader.get(node.leader());
        if (pauses != null && pauses.leader.isAlive()) {
            OptionalLong ended = pauses.queue.end(key, pauses.leader.now());
            ended.ifPresentOrElse(
                    known -> awaitBarrier(node, pauses.leader, () -> ticket.accept(known)),
                    () -> world.trace().moment("a pause was broken"));
        }
    }

    void awaitBarrier(CoordinatorNode node, LeaderProcess leader, Runnable applied) {
        node.submit(new Payload(leader.term, List.of()).toByteArray(), new Replica.Submission() {
            @Override
            public void applied(long entryTerm, List<ApplyResult> facts) {
                if (entryTerm == leader.term) {
                    applied.run();
                }
            }

            @Override
            public void lost() {}
        });
    }

    /** Returns whether a reader accepts the ticket that it has received at the end. */
    boolean accepts(long confirmed, long ended) {
        return confirmed == ended;
    }

    @Override
    boolean holds(LeaderProcess leader, CoordinatorRole before, Step step) {
        Pauses pauses = byLeader.get(leader);
        if (pauses == null) {
            return false;
        }
        boolean holds = pauses.queue.holds(before, step.next());
        if (holds) {
            world.trace().moment("a commit request was held");
            pauses.held.add(before.id());
        }
        if (!holds && before.phase() != step.next().phase()) {
            pauses.requestedAt.put(before.id(), leader.now());
        }
        return holds;
    }

    /** Leaves some transactions for later, as a leader with many of them does, so that a pause can begin first. */
    @Override
    boolean claims(OpenTransaction found) {
        if (scheduler.chance(0.5)) {
            return true;
        }
        scheduler.after(scheduler.between(100, 2_000), "take over late", () -> {
            for (CoordinatorNode node : world.nodes()) {
                LeaderProcess leader = node.leader();
                OpenTransaction open = leader == null ? null : node.state().open(found.id());
                if (open != null && leader.isAlive() && isAdoptable(leader, open)) {
                    leader.takeOver(open);
                }
            }
        });
        return false;
    }

    static boolean isAdoptable(LeaderProcess leader, OpenTransaction open) {
        return open.id().birthTerm() < leader.term && !leader.contains(open.id());
    }

    /** Returns a transaction's state as the queue sees it. */
    @Nullable
    CoordinatorRole shownToQueue(CoordinatorRole role) {
        return role;
    }

    /** Adopts a transaction because a pause is about to begin. */
    void adoptForPause(LeaderProcess leader, OpenTransaction open) {
        leader.takeOver(open);
    }

    /** Returns the state in which the queue finds the floor and the open transactions. */
    GroupState stateOf(CoordinatorNode node, LeaderProcess leader) {
        return node.state();
    }

    /** The pauses of one leader. */
    private final class Pauses implements PauseQueue.Host {

        private final CoordinatorNode node;
        private final LeaderProcess leader;
        private final PauseQueue queue;
        private final Set<TransactionId> held = new TreeSet<>();
        private final Map<TransactionId, Long> requestedAt = new TreeMap<>();
        private boolean advancing;

        Pauses(CoordinatorNode node, LeaderProcess leader) {
            this.node = node;
            this.leader = leader;
            queue = new PauseQueue(leader, this);
        }

        void begin(long key, PauseScope scope, long limit, LongConsumer confirmed) {
            long ticket = scheduler.bits();
            Consumer<@Nullable PauseRefusal> response = refusal -> {
                if (refusal == null) {
                    confirmed.accept(ticket);
                } else {
                    world.trace()
                            .moment("refused: " + (refusal instanceof PauseRefusal.Plain ? refusal : "UNFINISHED"));
                }
            };
            queue.add(
                    new PauseQueue.Request(key, ticket, scope, limit, MAX_WAIT, MAX_WAIT + limit, response),
                    leader.now());
            if (!advancing) {
                advance();
            }
        }

        private void advance() {
            advancing = leader.isAlive() && queue.advance(leader.now()) != Long.MAX_VALUE;
            if (advancing) {
                scheduler.after(scheduler.between(5, 40), "advance pauses", this::advance);
            }
        }

        @Override
        public GroupState state() {
            return stateOf(node, leader);
        }

        @Override
        public @Nullable CoordinatorRole role(TransactionId id) {
            LeaderProcess.Entry entry = leader.entry(id);
            return entry == null ? null : shownToQueue(entry.role());
        }

        @Override
        public Stream<CoordinatorRole> recent() {
            return Stream.empty();
        }

        @Override
        public long millisInCommit(TransactionId id) {
            return leader.now() - requestedAt.getOrDefault(id, leader.now());
        }

        /** The simulated participants have no actions, so they acknowledge whatever they have committed. */
        @Override
        public Set<String> proven(TransactionId id) {
            return Set.of();
        }

        @Override
        public boolean inquire(Map<TransactionId, List<Member>> members) {
            return false;
        }

        @Override
        public void adopt(OpenTransaction open) {
            world.trace().moment("a pause adopted a transaction");
            adoptForPause(leader, open);
        }

        @Override
        public void resume(PauseQueue.Ending ending, long millis) {
            world.trace().moment("pause " + ending);
            List<TransactionId> ids = List.copyOf(held);
            held.clear();
            for (TransactionId id : ids) {
                LeaderProcess.Entry entry = leader.entry(id);
                if (entry != null) {
                    // Every step retries the deferred requests.
                    leader.advance(entry, new Step(entry.role(), List.of(), List.of(), null), false);
                }
            }
        }
    }
}
