package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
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
 * A validated request for the leader of a group. Submitting it and building the response are separate steps, so that
 * one thread can keep all items of a batch in flight.
 *
 * @param groupNumber the number of the group
 * @param maxWait how long the request itself may wait at the leader
 * @param timeLeft supplies the timeout for an attempt that starts now
 * @param submission submits the request to the group, which this node leads
 * @param withoutLeader supplies the response that this node can give without a leader, if there is one
 */
record LeaderCall(
        int groupNumber,
        Duration maxWait,
        Supplier<Duration> timeLeft,
        Function<Group, CompletableFuture<LeaderResponse>> submission,
        Responder responder,
        Supplier<Optional<ResponseEntity<?>>> withoutLeader) {

    /** Converts the leader's result to an HTTP response. */
    @FunctionalInterface
    interface Responder {

        /**
         * Returns the response, or empty if the request must be routed to the leader again.
         *
         * @param result the leader's result, or empty if it timed out
         */
        Optional<ResponseEntity<?>> respond(Optional<LeaderResponse> result, Group group);
    }

    /** Creates a call that only a leader can serve, and that is retried if no result arrives within the timeout. */
    static LeaderCall of(
            int groupNumber,
            Duration timeout,
            Function<Group, CompletableFuture<LeaderResponse>> submission,
            BiFunction<LeaderResponse, Group, Optional<ResponseEntity<?>>> writer) {
        Responder responder = (result, group) -> result.flatMap(known -> writer.apply(known, group));
        return new LeaderCall(groupNumber, Duration.ZERO, () -> timeout, submission, responder, Optional::empty);
    }

    /** Returns this call for another group. */
    LeaderCall inGroup(int number) {
        return new LeaderCall(number, maxWait, timeLeft, submission, responder, withoutLeader);
    }

    /**
     * Routes this call to the local or remote leader and waits for the response.
     *
     * @throws NoLeaderException if no leader responded in time and this node cannot respond without one
     */
    ResponseEntity<?> await(LeaderRouting routing, IncomingRequest request) {
        try {
            return routing.atLeader(
                    groupNumber,
                    request,
                    maxWait,
                    group -> responder.respond(LeaderResponse.await(submission.apply(group), timeLeft.get()), group));
        } catch (NoLeaderException e) {
            return withoutLeader.get().orElseThrow(() -> e);
        }
    }
}
