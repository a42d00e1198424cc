package io.assent.participant.internal.http;

import io.assent.participant.Deadline;
import java.net.URI;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.core.retry.RetryException;
import org.springframework.core.retry.RetryPolicy;
import org.springframework.core.retry.RetryTemplate;
import org.springframework.core.retry.Retryable;
import org.springframework.transaction.TransactionException;
import org.springframework.util.backoff.BackOff;
import org.springframework.util.backoff.BackOffExecution;
import org.springframework.util.backoff.ExponentialBackOff;

/**
 * Tries a request at each coordinator in turn, and retries with exponential backoff until one responds or the deadline
 * expires. Use it only for requests that are safe to retry.
 */
final class CoordinatorRetry<T> implements Retryable<T> {

    private static final Duration FIRST_PAUSE = Duration.ofMillis(50);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);
    private static final Duration JITTER = Duration.ofMillis(25);

    private final Coordinators coordinators;
    private final int group;
    private final Patience patience;
    private final Function<URI, T> request;
    private Duration retryAfter = Duration.ZERO;

    /** The deadline that applies while no coordinator accepts connections, or null while one does. */
    private @Nullable Deadline deserted;

    /**
     * The limits on retrying.
     *
     * @param until the overall deadline
     * @param nobody how long to keep retrying while no coordinator accepts a connection
     */
    record Patience(Deadline until, Duration nobody) {

        /** Returns limits that retry until the deadline in all cases, for requests whose result is essential. */
        static Patience until(Deadline until) {
            return new Patience(until, until.left());
        }
    }

    private CoordinatorRetry(Coordinators coordinators, int group, Patience patience, Function<URI, T> request) {
        this.coordinators = coordinators;
        this.group = group;
        this.patience = patience;
        this.request = request;
    }

    /**
     * Executes the request at least once.
     *
     * @param request sends the request to one coordinator. It throws {@link NoAnswerException} to be retried; any other
     *     exception is final
     * @throws NoAnswerException the last failure, if no coordinator responded in time
     */
    static <T> T ask(Coordinators coordinators, int group, Patience patience, Function<URI, T> request) {
        CoordinatorRetry<T> round = new CoordinatorRetry<>(coordinators, group, patience, request);
        RetryPolicy policy = RetryPolicy.builder()
                .includes(NoAnswerException.class)
                .backOff(round.pauses())
                .build();
        try {
            return new RetryTemplate(policy).execute(round);
        } catch (RetryException e) {
            if (e.getLastException() instanceof RuntimeException last) {
                throw last;
            }
            throw new NoAnswerException("the thread was interrupted", Duration.ZERO, e);
        }
    }

    /** Runs one round, which tries each coordinator once without pausing. */
    @Override
    public T execute() {
        Deadline ifNobody = Deadline.in(patience.nobody());
        boolean somebody = false;
        boolean working = false;
        NoAnswerException last = null;
        for (URI coordinator : coordinators.inOrder(group)) {
            if (last != null && patience.until().isOver()) {
                break;
            }
            try {
                T answer = request.apply(coordinator);
                coordinators.haveAnswered();
                return answer;
            } catch (NoAnswerException e) {

                somebody |= !e.isNobodyThere();
                working |= e.isWorking();
                last = e;
                if (e.isOverloaded()) {
                    break; // The others would forward it to the same leader and add to its load.
                }
                coordinators.isSilent(group, coordinator);
            } catch (TransactionException e) {
                coordinators.haveAnswered();
                throw e;
            }
        }
        if (last == null) {
            throw new IllegalStateException("The list of coordinators is empty");
        }
        note(last, working);
        if (somebody) {
            deserted = null;
        } else if (deserted == null) {
            deserted = ifNobody;
        }
        retryAfter = last.retryAfter();
        throw last;
    }

    /** Records the result of a failed round. An interrupted round says nothing about the coordinators. */
    private void note(NoAnswerException last, boolean working) {
        if (working) {
            coordinators.haveAnswered();
        } else if (!Thread.currentThread().isInterrupted()) {
            coordinators.areSilent(String.valueOf(last.getMessage()));
        }
    }

    private BackOff pauses() {
        ExponentialBackOff growing = new ExponentialBackOff(FIRST_PAUSE.toMillis(), 2);
        growing.setMaxInterval(LONGEST_PAUSE.toMillis());
        growing.setJitter(JITTER.toMillis());
        return () -> {
            BackOffExecution pause = growing.start();
            return () -> {
                long millis = Math.max(pause.nextBackOff(), retryAfter.toMillis());
                return isOver()
                        ? BackOffExecution.STOP
                        : Math.min(millis, patience.until().left().toMillis() + 1);
            };
        };
    }

    private boolean isOver() {
        return patience.until().isOver() || deserted != null && deserted.isOver();
    }
}
