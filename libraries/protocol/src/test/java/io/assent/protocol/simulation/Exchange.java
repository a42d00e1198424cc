package io.assent.protocol.simulation;

import io.assent.protocol.TransactionId;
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

    /** The process after whose successful response a gateway calls another participant, and returns that response. */
    private @Nullable ParticipantProcess diverted;

    /** An effect that a participant executed during this exchange. */
    record Done(ParticipantProcess by, Database.Effect effect) {}

    /** The response that reaches the calling service, with the transaction that its header names. */
    record Received(ParticipantProcess from, Call.Response response, List<Done> done, TransactionId transaction) {}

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

    /** Calls the participant, perhaps through another service, unless a gateway replays a response. */
    void begin(ParticipantProcess process, @Nullable Intermediary through, Call call) {
        between = through;
        Received replayed = world.gateways().replay(process, call);
        if (replayed == null) {
            send(process, call);
            return;
        }
        world.trace().moment("a gateway replayed the response of another transaction");
        List<Done> apparent = call.effect() == null ? List.of() : List.of(new Done(process, call.effect()));
        receiver.accept(new Received(replayed.from(), replayed.response(), apparent, replayed.transaction()));
    }

    void send(ParticipantProcess process, Call call) {
        boolean repeats = !world.isHealed()
                && scheduler.chance(world.config().faults().http().repeated());
        boolean diverts = between == null
                && world.config().participants() > 1
                && world.gateways().misapplies();
        diverted = diverts ? process : null;
        Consumer<Call.Response> last = response -> arrived(process, call, response);
        if (repeats && between == null && call.effect() != null && scheduler.chance(0.5)) {
            // The connection breaks, so the retry does not wait for the end of the first attempt.
            send(process, call, first -> {});
            scheduler.after(scheduler.between(10, 80), "retry", () -> again(process, call.retried(), last));
        } else {
            send(process, call, repeats ? first -> again(process, call, last) : last);
        }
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
        if ((call.redirects() || process == diverted) && response.good()) {
            if (!followed) {
                followed = true;
                follow(process, call);
            }
        } else {
            Received received = new Received(
                    process, world.gateways().passed(service, response), List.copyOf(done), call.transaction());
            world.gateways().store(call, received);
            receiver.accept(received);
        }
    }

    /** Follows a redirect to a random participant, either as a write or as a read. */
    private void follow(ParticipantProcess from, Call call) {
        world.trace().moment("a redirect followed below the initiator");
        between = null;
        List<ParticipantProcess> all = world.processes().stream()
                .filter(other -> call.redirects() || !other.participant().equals(from.participant()))
                .toList();
        ParticipantProcess target = all.get(scheduler.below(all.size()));
        Database.Effect again = scheduler.chance(0.5)
                ? null
                : new Database.Effect(world.nextEffect(), scheduler.below(Database.ACCOUNTS), 0);
        Call next = call.redirected(target.participant().equals(from.participant()), again, again == null ? 0 : 1);
        send(target, next, response -> arrived(target, next, response));
    }
}
