package io.assent.protocol.simulation;

import io.assent.protocol.Vote;
import io.assent.protocol.participant.Work;
import io.assent.protocol.simulation.Exchange.Received;
import java.util.function.Consumer;

/**
 * Simulates a service without a branch that forwards a call to a participant and returns its branch header. Like a
 * participant, it enlists the branch first. Sometimes it instead copies its request's headers to a call whose branch
 * header it ignores.
 */
final class Intermediary {

    private final Simulation world;
    private final int place;
    private final BranchEnlister enlister;

    Intermediary(Simulation world, int place) {
        this.world = world;
        this.place = place;
        enlister = new BranchEnlister(world, place, "service");
    }

    int place() {
        return place;
    }

    void call(ParticipantProcess process, Call call, Consumer<Call.Response> response) {
        if (world.gateways().misapplies()) {
            world.trace().moment("a service copied the headers of its request");
            new Exchange(
                            world,
                            place,
                            false,
                            received -> response.accept(
                                    new Call.Response(received.response().good(), null, null, null)))
                    .send(process, call.passedOn());
            return;
        }
        new Exchange(world, place, false, received -> answered(call, received, response))
                .send(process, call.passedOn());
    }

    private void answered(Call call, Received received, Consumer<Call.Response> response) {
        Call.Response given = received.response();
        Work work = given.work();
        if (work != null && enlister.isDue(call, work)) {
            Call.Response error = new Call.Response(false, null, null, Vote.NO);
            enlister.enlist(
                    call.transaction(),
                    received.from().asMember(),
                    work,
                    mayAnswer -> response.accept(mayAnswer ? given : error));
        } else {
            response.accept(given);
        }
    }
}
