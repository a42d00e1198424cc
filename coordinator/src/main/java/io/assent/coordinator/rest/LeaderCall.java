package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderAnswer;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.NoLeaderException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.springframework.http.ResponseEntity;

/**
 * A checked request for the leader of a group. Asking and answering are two steps, so that one thread can have all requests
 * of a batch under way.
 *
 * @param home the group whose leader is asked
 * @param patience how long the request itself asks to wait
 * @param timeLeft how long an answer is waited for when the leader is asked now
 * @param question hands it to the group, which this node leads
 * @param withoutLeader what this node can tell although there is no leader
 */
record LeaderCall(
        int home,
        Duration patience,
        Supplier<Duration> timeLeft,
        Function<Group, CompletableFuture<LeaderAnswer>> question,
        Responder responder,
        Supplier<Optional<ResponseEntity<?>>> withoutLeader) {

    /** Makes what the caller is told. */
    @FunctionalInterface
    interface Responder {

        /**
         * The response, or nothing when the leader must be looked for again.
         *
         * @param answer nothing when it did not come in time
         */
        Optional<ResponseEntity<?>> respond(Optional<LeaderAnswer> answer, Group group);
    }

    /** One that only a leader can answer, and that is asked again when no answer comes in this time. */
    static LeaderCall of(
            int home,
            Duration timeout,
            Function<Group, CompletableFuture<LeaderAnswer>> question,
            BiFunction<LeaderAnswer, Group, Optional<ResponseEntity<?>>> writer) {
        Responder responder = (answer, group) -> answer.flatMap(known -> writer.apply(known, group));
        return new LeaderCall(home, Duration.ZERO, () -> timeout, question, responder, Optional::empty);
    }

    /**
     * Brings it to the leader, here or elsewhere, and waits for the answer.
     *
     * @throws NoLeaderException when none answered in time
     */
    ResponseEntity<?> await(LeaderRouting routing, IncomingRequest request) {
        try {
            return routing.atLeader(
                    home,
                    request,
                    patience,
                    group -> responder.respond(LeaderAnswer.await(question.apply(group), timeLeft.get()), group));
        } catch (NoLeaderException e) {
            return withoutLeader.get().orElseThrow(() -> e);
        }
    }
}
