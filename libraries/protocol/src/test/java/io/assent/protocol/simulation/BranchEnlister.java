package io.assent.protocol.simulation;

import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.Work;
import java.util.function.Consumer;

/**
 * Enlists a branch with the coordinator before a simulated service responds (L9). A commit request that omits the branch
 * then fails.
 */
final class BranchEnlister {

    private static final int TRIES = 4;

    private final Simulation world;
    private final int place;
    private final String name;
    private final Scheduler scheduler;

    /** Creates an enlister for the process at the given network address. */
    BranchEnlister(Simulation world, int place, String name) {
        this.world = world;
        this.place = place;
        this.name = name;
        scheduler = world.scheduler();
    }

    /** Returns whether to enlist. A caller that sent the token already lists the branch and counts its calls (L8). */
    boolean isDue(Call call, Work work) {
        boolean known = work.token() != null && work.token().equals(call.token());
        return !known
                && world.config().faults().http().enlisting()
                && world.hooks().enlistsItself();
    }

    /** Responds to a retry that has found its change in a branch. It did no work, so it does not report the branch. */
    void respondToRetry(Call call, Member branch, Work work, Consumer<Call.Response> response) {
        world.trace().moment("a retry found the uncommitted change of a lost call");
        Consumer<Boolean> respond = good -> response.accept(new Call.Response(good, null, null, null));
        if (isDue(call, work) && world.hooks().enlistsAfterReading()) {
            enlist(call.transaction(), branch, work, respond);
        } else {
            respond.accept(true);
        }
    }

    /** Enlists the branch. {@code result} receives whether the call may return successfully. */
    void enlist(TransactionId transaction, Member branch, Work work, Consumer<Boolean> result) {
        Member member = branch.withWork(work.token(), world.hooks().callsSeen(work.calls()));
        if (world.hooks().enlistsBeforeResponding()) {
            new Attempt(transaction, member, result).ask();
        } else {
            new Attempt(transaction, member, any -> {}).ask();
            result.accept(true);
        }
    }

    private final class Attempt {
        private final TransactionId transaction;
        private final Member member;
        private final Consumer<Boolean> result;
        private boolean over;
        private int tries;

        Attempt(TransactionId transaction, Member member, Consumer<Boolean> result) {
            this.transaction = transaction;
            this.member = member;
            this.result = result;
        }

        void ask() {
            if (over) {
                return;
            }
            if (tries++ == TRIES && !world.config().isHealthy()) {
                end(false);
                return;
            }
            CoordinatorNode node = world.leaderOrAny();
            Consumer<Response> back =
                    response -> world.network().send(node.id(), place, "enlisted", () -> heard(response));
            world.network()
                    .send(
                            place,
                            node.id(),
                            "enlist",
                            () -> node.ask(leader -> leader.enlist(transaction, member, back), transaction, back));
            scheduler.after(scheduler.between(60, 250), "enlist again", this::ask);
        }

        private void heard(Response response) {
            if (!over && response != Response.RETRY) {
                end(response == Response.DONE);
            }
        }

        private void end(boolean enlisted) {
            over = true;
            world.trace().moment(enlisted ? "a branch enlisted itself" : "a branch could not enlist itself");
            world.trace()
                    .line(
                            name,
                            () -> (enlisted ? "has enlisted " : "cannot enlist ") + member.participant() + " in "
                                    + world.name(transaction));
            if (enlisted && member.enlistedItself()) {
                world.checker().truth(transaction).enlisted.put(member.participant(), member);
            }
            if (enlisted) {
                world.injector().leaderMayChange();
            }
            result.accept(enlisted || world.hooks().ignoresFailedEnlistment());
        }
    }
}
