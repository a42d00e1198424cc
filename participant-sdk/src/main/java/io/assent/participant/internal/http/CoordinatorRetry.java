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
 * Asks all coordinators, one after the other, and again with a growing pause until one answers or the time is up. Only
 * requests whose repetition is harmless may be made this way.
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

    /** When to give up where no coordinator is there; null while one is. */
    private @Nullable Deadline deserted;

    /**
     * How long to go on asking.
     *
     * @param until when to give up in any case
     * @param nobody how long it may last that no connection to any coordinator can be made
     */
    record Patience(Deadline until, Duration nobody) {

        /** Goes on until then, whatever happens: something depends on the answer. */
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
     * Makes the request, at least once.
     *
     * @param request sends it to one coordinator; throws {@link NoAnswerException} when it is to be repeated, any other
     *     exception when it is not
     * @throws NoAnswerException the last one, when nobody answered in time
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

    /** One round: each coordinator once, without a pause between them. */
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
                    break; // The others would pass it on to the same leader, and add to its load.
                }
                coordinators.isSilent(group, coordinator);
            } catch (TransactionException e) {
                coordinators.haveAnswered();
                throw e;
            }
        }
        if (last == null) {
            throw new IllegalStateException("There is always a coordinator to ask");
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

    /** An interrupted thread has asked nobody. */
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
