package io.assent.participant.internal.http.coordinator;

import io.assent.participant.Deadline;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionException;
import org.springframework.util.backoff.BackOffExecution;
import org.springframework.util.backoff.ExponentialBackOff;

/**
 * Retries one request in rounds until a coordinator responds or the {@link Limits} are reached. A round tries each
 * coordinator in turn, and the pauses between rounds grow exponentially. Use it only for requests that are safe to
 * retry.
 *
 * <p>This class also tells the {@link CoordinatorDirectory} which nodes accept connections, and whether the cluster is
 * available.
 */
final class CoordinatorRetry<T> {

    private static final Duration INITIAL_BACKOFF = Duration.ofMillis(50);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(1);

    /**
     * How long all coordinators may be unreachable before a request with {@link Limits#whileReachable} fails, such as a
     * begin or an enlistment. An election or a rolling restart does not cause such a failure, because some node still
     * accepts connections.
     */
    private static final Duration UNREACHABLE_TIMEOUT = Duration.ofSeconds(3);

    private final CoordinatorDirectory coordinators;
    private final int group;
    private final Limits limits;
    private final Function<URI, T> request;

    /** The deadline that applies while no coordinator accepts connections, or null while one does. */
    private @Nullable Deadline unreachableDeadline;

    /**
     * The limits on retrying.
     *
     * @param until the overall deadline
     * @param unreachableTimeout how long to keep retrying while no coordinator accepts a connection
     */
    record Limits(Deadline until, Duration unreachableTimeout) {

        /** Returns limits that retry until the deadline in all cases, for requests whose result is essential. */
        static Limits until(Deadline until) {
            return new Limits(until, until.left());
        }

        /** Returns limits that give up early if no coordinator accepts connections. */
        static Limits whileReachable(Deadline until) {
            return new Limits(until, UNREACHABLE_TIMEOUT);
        }
    }

    private CoordinatorRetry(CoordinatorDirectory coordinators, int group, Limits limits, Function<URI, T> request) {
        this.coordinators = coordinators;
        this.group = group;
        this.limits = limits;
        this.request = request;
    }

    /**
     * Executes the request at least once.
     *
     * @param request sends the request to one coordinator. It throws {@link NoResponseException} to be retried.
     *     Any other exception is final
     * @throws NoResponseException the last failure, if no coordinator responded in time
     */
    static <T> T call(CoordinatorDirectory coordinators, int group, Limits limits, Function<URI, T> request) {
        CoordinatorRetry<T> retry = new CoordinatorRetry<>(coordinators, group, limits, request);
        ExponentialBackOff exponential = new ExponentialBackOff(INITIAL_BACKOFF.toMillis(), 2);
        exponential.setMaxInterval(MAX_BACKOFF.toMillis());
        BackOffExecution backOff = exponential.start();
        while (true) {
            try {
                return retry.runRound();
            } catch (NoResponseException e) {
                if (retry.isExhausted() || !retry.pause(backOff.nextBackOff(), e.retryAfter())) {
                    throw e;
                }
            }
        }
    }

    /**
     * Tries each coordinator once, without pausing.
     *
     * @throws NoResponseException the last failure, if none has responded
     */
    private T runRound() {
        Deadline deadlineIfUnreachable = Deadline.in(limits.unreachableTimeout());
        boolean anyReachable = false;
        boolean anyStillWorking = false;
        NoResponseException last = null;
        for (URI coordinator : coordinators.inOrder(group)) {
            if (last != null && limits.until().isOver()) {
                break;
            }
            try {
                T response = request.apply(coordinator);
                coordinators.recordReachable(coordinator, true);
                coordinators.recordSuccess();
                return response;
            } catch (NoResponseException e) {
                coordinators.recordReachable(coordinator, !e.isUnreachable());
                anyReachable |= !e.isUnreachable();
                anyStillWorking |= e.isPending();
                last = e;
                if (e.isOverloaded()) {
                    break; // The others would forward it to the same leader and add to its load.
                }
                coordinators.forgetLeader(group, coordinator);
            } catch (TransactionException e) {
                coordinators.recordSuccess(); // A final rejection also shows that the cluster is available.
                throw e;
            }
        }
        if (last == null) {
            throw new IllegalStateException("The list of coordinators is empty");
        }
        recordAvailability(last, anyStillWorking);
        updateUnreachableDeadline(anyReachable, deadlineIfUnreachable);
        throw last;
    }

    /**
     * Counts the {@code unreachableTimeout} from the start of the first round that has reached no coordinator. A round
     * that reaches one ends the count.
     */
    private void updateUnreachableDeadline(boolean anyReachable, Deadline fromStartOfRound) {
        if (anyReachable) {
            unreachableDeadline = null;
        } else if (unreachableDeadline == null) {
            unreachableDeadline = fromStartOfRound;
        }
    }

    /**
     * Records whether the cluster is available after a failed round. It counts as available if a coordinator has
     * reported that it is still processing the request. Otherwise the round counts as a failure, unless this thread was
     * interrupted.
     */
    private void recordAvailability(NoResponseException last, boolean anyStillWorking) {
        if (anyStillWorking) {
            coordinators.recordSuccess();
        } else if (!Thread.currentThread().isInterrupted()) {
            coordinators.recordFailure(String.valueOf(last.getMessage()));
        }
    }

    /**
     * Waits for a random time between 50% and 150% of the interval, within the bounds of the backoff. A longer
     * {@code retryAfter} extends the wait, and the overall deadline ends it. Returns false if the thread was
     * interrupted.
     */
    private boolean pause(long intervalMillis, Duration retryAfter) {
        long jittered = ThreadLocalRandom.current()
                .nextLong(
                        Math.max(intervalMillis / 2, INITIAL_BACKOFF.toMillis()),
                        Math.min(intervalMillis * 3 / 2, MAX_BACKOFF.toMillis()));
        long wanted = Math.max(jittered, retryAfter.toMillis());
        long untilDeadline = limits.until().left().toMillis() + 1; // Rounded up.
        try {
            Thread.sleep(Math.min(wanted, untilDeadline));
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private boolean isExhausted() {
        return limits.until().isOver() || (unreachableDeadline != null && unreachableDeadline.isOver());
    }
}
