package io.assent.participant.internal.saga;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.concurrent.PhasedLifecycle;
import io.assent.participant.internal.concurrent.Throttle;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.saga.WaitingCalls.Call;
import io.assent.participant.internal.value.CallerContext;
import io.assent.participant.internal.value.JsonCodec;
import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Repeats the {@link WaitingCalls} of this service when they are due (rule S23). Each instance scans the table, and an
 * attempt runs in the instance that has claimed it. An attempt is an ordinary call of the saga method with the same
 * key, so it resumes the key's saga, replaces it, or finds that the operation has ended.
 *
 * <p>The bean stops together with the web server's graceful shutdown, and lets its attempts use the same grace period.
 */
public final class SagaResumer extends PhasedLifecycle {

    /** The phase of the graceful shutdown of Spring Boot's web servers. */
    private static final int PHASE = DEFAULT_PHASE - 1024;

    private static final int MAX_RUNNING = 16;
    private static final int SCAN_LIMIT = 1_000;
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(15);
    private static final Duration MIN_INTERVAL = Duration.ofMillis(200);
    private static final Logger LOG = LoggerFactory.getLogger(SagaResumer.class);

    private final Supplier<Optional<SagaKeys>> keysIfUsed;
    private final ListableBeanFactory beans;
    private final ResumptionReporter reporter;
    private final boolean scans;
    private final Semaphore slots = new Semaphore(MAX_RUNNING);
    private final ThreadFactory attempts = BackgroundThreads.virtual("assent-saga-resumption-");
    private final Throttle warnings = new Throttle(Duration.ofMinutes(1));
    private volatile @Nullable Thread scanner;

    /**
     * Creates the bean.
     *
     * @param keysIfUsed supplies the keys, unless this service neither declares any nor has their table
     */
    public SagaResumer(
            Supplier<Optional<SagaKeys>> keysIfUsed,
            ListableBeanFactory beans,
            ResumptionReporter reporter,
            SagaObserver observer) {
        super(PHASE);
        this.keysIfUsed = keysIfUsed;
        this.beans = beans;
        this.reporter = reporter;
        this.scans = observer.resumesInBackground();
    }

    @Override
    public void start() {
        super.start();
        keysIfUsed.get().filter(_ -> scans).ifPresent(keys -> {
            Thread thread = BackgroundThreads.platform("assent-saga-resumer").newThread(() -> scanUntilStopped(keys));
            keys.onPostponed(this::wake);
            scanner = thread;
            thread.start();
        });
    }

    /** Does not interrupt any thread, because H2 would close its file. */
    @Override
    public void stop() {
        super.stop();
        Thread stopped = scanner;
        scanner = null;
        LockSupport.unpark(stopped);
    }

    @Override
    public void stop(Runnable callback) {
        stop();
        BackgroundThreads.start("assent-saga-resumer-stop", () -> {
            slots.acquireUninterruptibly(MAX_RUNNING);
            slots.release(MAX_RUNNING);
            callback.run();
        });
    }

    private void wake() {
        LockSupport.unpark(scanner);
    }

    private void scanUntilStopped(SagaKeys keys) {
        while (scanner == Thread.currentThread()) {
            Duration pause = IDLE_INTERVAL;
            try {
                pause = scan(keys.waitingCalls());
                Thread.sleep(MIN_INTERVAL);
            } catch (InterruptedException e) {
                return;
            } catch (RuntimeException e) {
                if (warnings.tryAcquire()) {
                    LOG.warn("Failed to look for sagas that wait to be resumed. The search is repeated later.", e);
                }
            }
            LockSupport.parkNanos(pause.minus(MIN_INTERVAL).toNanos());
        }
    }

    /** Starts the attempts that are due, and returns the time until the next scan. The end of an attempt causes one too. */
    private Duration scan(WaitingCalls table) {
        List<Call> calls = table.next(SCAN_LIMIT);
        Duration pause = IDLE_INTERVAL;
        for (Call call : calls) {
            Duration dueIn = Objects.requireNonNullElse(call.dueIn(), IDLE_INTERVAL);
            if (!call.isDue()) {
                pause = dueIn.compareTo(pause) < 0 ? dueIn : pause;
            } else if (isRunning() && slots.tryAcquire()) {
                prepareInSlot(table, call);
            }
        }
        reporter.report(calls);
        return pause;
    }

    /** Claims the call on the scanning thread, so that the next scan does not find it due, and runs it on another. */
    private void prepareInSlot(WaitingCalls table, Call call) {
        Runnable attempt = null;
        try {
            attempt = claim(table, call);
        } finally {
            if (attempt == null) {
                slots.release();
            }
        }
        if (attempt == null) {
            wake(); // The call may have a new due time or error.
            return;
        }
        Runnable claimed = attempt;
        attempts.newThread(() -> {
                    try {
                        claimed.run();
                    } finally {
                        slots.release();
                        wake();
                    }
                })
                .start();
    }

    /**
     * Makes one attempt of each waiting call that no execution is running, on this thread and without any back-off.
     *
     * @return the number of attempts
     */
    public int resumeAllNow() {
        return keysIfUsed.get().map(keys -> resumeAll(keys.waitingCalls())).orElse(0);
    }

    private int resumeAll(WaitingCalls table) {
        int count = 0;
        for (Call call : table.next(SCAN_LIMIT)) {
            Runnable attempt = call.isRunning() ? null : claim(table, call);
            if (attempt != null) {
                attempt.run();
                count++;
            }
        }
        return count;
    }

    /** Returns the call's next attempt, or null if this instance must not make one. */
    private @Nullable Runnable claim(WaitingCalls table, Call call) {
        if (call.attempts() >= WaitingCalls.MAX_ATTEMPTS) {
            if (call.dueIn() != null) {
                postpone(
                        table, call, call.attempts(), "Its instance has crashed or stopped in the last attempt.", null);
            }
            return null;
        }
        String stored = table.argumentsOf(call).orElse(null);
        if (stored == null) {
            return null;
        }
        ResumableMethod method =
                beans.getBean(StepCatalog.class).resumable(call.name()).orElse(null);
        try {
            if (method == null) {
                throw new IllegalStateException("It has no method with autoResume and the saga name \"" + call.name()
                        + "\". Restore the method, or give its successor that name.");
            }
            @Nullable Object[] arguments = method.read(stored);
            return table.claim(call) ? () -> attempt(table, call, stored, method, arguments) : null;
        } catch (IllegalStateException e) {
            if (warnings.tryAcquire()) {
                LOG.error("This release cannot resume a saga, and leaves it to another: saga={}", call.saga(), e);
            }
            table.leave(call, JsonCodec.redact(String.valueOf(e.getMessage())));
            return null;
        }
    }

    private void attempt(
            WaitingCalls table, Call call, String stored, ResumableMethod method, @Nullable Object[] arguments) {
        Throwable failure = null;
        try {
            new CallerContext(beans).runWith(stored, () -> {
                try {
                    RepeatedCall.run(call.name(), call.key(), () -> method.invoke(beans, arguments));
                } catch (Throwable e) {
                    throw new UndeclaredThrowableException(e);
                }
            });
        } catch (RuntimeException e) {
            failure = e instanceof UndeclaredThrowableException thrown ? thrown.getUndeclaredThrowable() : e;
        }
        // Only the row shows whether the call has ended, because other advice can hide or cause an exception.
        String error =
                failure == null ? "The method's advice has skipped it or hidden its failure." : FailureText.of(failure);
        try {
            postpone(table, call, call.attempts() + 1, error, failure);
        } catch (RuntimeException e) {
            LOG.warn("Failed to schedule a saga, which is resumed when its lease has expired: saga={}", call.saga(), e);
        }
    }

    private static void postpone(
            WaitingCalls table, Call call, int attempts, String error, @Nullable Throwable failure) {
        if (!table.postpone(call.key(), attempts, error)) {
            LOG.info("A resumed call has ended: saga={} name={}", call.saga(), call.name());
        } else if (attempts >= WaitingCalls.MAX_ATTEMPTS) {
            LOG.error(
                    "A saga has used up its attempts, and needs an operator: saga={} name={}",
                    call.saga(),
                    call.name(),
                    failure);
        } else {
            LOG.warn(
                    "An attempt of a saga has failed, and is repeated later: saga={} name={}",
                    call.saga(),
                    call.name(),
                    failure);
        }
    }
}
