package io.assent.protocol.simulation;

import io.assent.protocol.Vote;
import io.assent.protocol.participant.Work;
import io.assent.protocol.simulation.Exchange.Received;
import java.util.function.Consumer;

/**
 * Simulates a service without a branch that forwards a call to a participant and returns its branch header. Like a
 * participant, it enlists the branch if the header may be lost. Sometimes it instead copies its request's headers to a
 * call whose branch header it ignores.
 */
final class Intermediary {

    static final String NAME = "service";

    private final Simulation world;
    private final int place;
    private final BranchEnlister enlister;

    Intermediary(Simulation world, int place) {
        this.world = world;
        this.place = place;
        enlister = new BranchEnlister(world, place, NAME);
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
                    .send(process, call.passedOn(call.proof()));
            return;
        }
        ProvenPaths paths = world.gateways().paths(place);
        String path = ProvenPaths.to(process, call.effect());
        Call own = call.passedOn(paths.proofOf(path, process));
        new Exchange(world, place, false, received -> {
                    boolean whole = paths.heard(path, own, received);
                    answered(call, received, whole, response);
                })
                .send(process, own);
    }

    private void answered(Call call, Received received, boolean whole, Consumer<Call.Response> response) {
        Call.Response given = received.response();
        Work work = given.work();
        Call.Response error = new Call.Response(false, null, null, Vote.NO);
        if (!whole) {
            response.accept(error);
        } else if (work != null
                && enlister.isDue(call, NAME, work)
                && world.hooks().enlistsDownstream()) {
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
