package io.assent.protocol.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates an HTTP client that transparently retries a business call and follows redirects. The calling service sees
 * one response, which may come from a different participant than it called.
 */
final class Exchange {

    private final Simulation world;
    private final Scheduler scheduler;
    private final int service;
    private final boolean lost;
    private final Consumer<Received> receiver;
    private final List<Done> done = new ArrayList<>();
    private @Nullable Intermediary between;
    private boolean followed;

    /** An effect that a participant executed during this exchange. */
    record Done(ParticipantProcess by, Database.Effect effect) {}

    /** The response that reaches the calling service. */
    record Received(ParticipantProcess from, Call.Response response, List<Done> done) {}

    /**
     * Creates an exchange.
     *
     * @param service the caller's network address
     * @param lost whether all responses are lost
     */
    Exchange(Simulation world, int service, boolean lost, Consumer<Received> receiver) {
        this.world = world;
        this.scheduler = world.scheduler();
        this.service = service;
        this.lost = lost;
        this.receiver = receiver;
    }

    /** Calls the participant, perhaps through another service. */
    void begin(ParticipantProcess process, Call call) {
        between = world.gateways().between(service);
        send(process, call);
    }

    void send(ParticipantProcess process, Call call) {
        boolean repeats = !world.isHealed()
                && scheduler.chance(world.config().faults().http().repeated());
        Consumer<Call.Response> last = response -> arrived(process, call, response);
        send(process, call, repeats ? first -> again(process, call, last) : last);
    }

    private void again(ParticipantProcess process, Call call, Consumer<Call.Response> response) {
        world.trace().moment("a call repeated below its initiator");
        send(process, call, response);
    }

    private void send(ParticipantProcess process, Call call, Consumer<Call.Response> response) {
        Intermediary through = between;
        int place = through == null ? process.place() : through.place();
        Consumer<Call.Response> back = given -> {
            if (!lost) {
                world.network().call(place, service, "call answer", () -> response.accept(given));
            }
        };
        world.network().call(service, place, "call", () -> {
            if (through == null) {
                process.call(call, back);
            } else {
                through.call(process, call, back);
            }
        });
    }

    private void arrived(ParticipantProcess process, Call call, Call.Response response) {
        if (call.effect() != null) {
            done.add(new Done(process, call.effect()));
        }
        if (call.redirects() && response.good()) {
            if (!followed) {
                followed = true;
                follow(process, call);
            }
        } else {
            receiver.accept(new Received(process, world.gateways().passed(service, response), List.copyOf(done)));
        }
    }

    /** Follows a redirect to a random participant, either as a write or as a read. */
    private void follow(ParticipantProcess from, Call call) {
        world.trace().moment("a redirect followed below the initiator");
        between = null;
        List<ParticipantProcess> all = world.processes();
        ParticipantProcess target = all.get(scheduler.below(all.size()));
        Database.Effect again = scheduler.chance(0.5)
                ? null
                : new Database.Effect(world.nextEffect(), scheduler.below(Database.ACCOUNTS), 0);
        Call next = call.redirected(target.participant().equals(from.participant()), again, again == null ? 0 : 1);
        send(target, next, response -> arrived(target, next, response));
    }
}
