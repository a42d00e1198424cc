package io.assent.participant.internal.saga;

import io.assent.participant.internal.saga.LambdaScan.Lambda;
import io.assent.participant.internal.saga.LambdaScan.Origin;
import io.assent.participant.saga.SagaBinding;
import io.assent.participant.saga.SagaContext;
import java.lang.StackWalker.StackFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * Recognizes work that a saga method, or a controller in a saga, has passed to a thread without the saga. A saga that
 * starts there, or in a service that the thread calls, would be independent and survive the cancellation of its caller.
 *
 * <p>Only the code links such a thread to the saga: it runs a lambda that the method can create and wait for. A lambda of
 * a saga method itself proves the mistake, so its requests are rejected. Any other lambda may also serve callers without a
 * saga. It is suspected only while the method runs in a saga, and until it has been seen with one. Its requests are sent
 * with a mark, which only the start of a saga rejects. This class is thread-safe.
 */
public final class UnpropagatedWork {

    /** The value of {@value SagaCall#HEADER} that marks a request. */
    public static final String MARK = "unpropagated";

    private static final Logger LOG = LoggerFactory.getLogger(UnpropagatedWork.class);

    private static final String REMEDY = " Wrap the executor for Micrometer's context propagation, or bind the"
            + " SagaContext on that thread. For independent work, call SagaContext.suspend() in the task.";

    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.SHOW_HIDDEN_FRAMES);

    /** The methods that have lambdas to watch, by their signature. */
    private static final Map<String, WatchedMethod> WATCHED = new ConcurrentHashMap<>();

    /** The lambdas of those methods that have run with a saga, away from the method that created them. */
    private static final Set<Lambda> PROPAGATING = ConcurrentHashMap.newKeySet();

    /** The lambdas whose marked requests have been logged. */
    private static final Set<Lambda> LOGGED = ConcurrentHashMap.newKeySet();

    /** The suspicion of the thread or the request that has passed work to this thread. */
    private static final ThreadLocal<@Nullable Suspicion> INHERITED = new ThreadLocal<>();

    /** A method that runs in sagas, with the number of its calls in progress and of its own lambdas' rejections. */
    public static final class WatchedMethod {

        private final String name;
        private final Map<Lambda, Origin> lambdas;
        private final TimeoutScan.Risk risk;
        private final AtomicInteger running = new AtomicInteger();
        private final AtomicInteger rejections = new AtomicInteger();

        private WatchedMethod(String name, LambdaScan.Findings findings) {
            this.name = name;
            this.lambdas = findings.lambdas();
            this.risk = findings.risk();
        }

        /**
         * Notes that this thread runs the method in the saga, until the returned scope is closed. A rejection of one of
         * its own lambdas in that time is a doubt.
         */
        public SagaContext.Scope enter(SagaContext saga) {
            SagaWork work = SagaWork.of(saga);
            work.onMethodEntered(risk);
            int earlier = rejections.get();
            running.incrementAndGet();
            return () -> {
                running.decrementAndGet();
                if (rejections.get() != earlier) {
                    work.addDoubt("", "it has passed work to a thread without the saga, as the log shows");
                }
            };
        }
    }

    /** The reason to believe that a thread has lost its saga. */
    private sealed interface Suspicion {}

    /** A lambda of a watched method on a stack that does not have the method which created it. */
    private record Detached(WatchedMethod method, Lambda lambda, Origin origin) implements Suspicion {}

    private record MarkedRequest() implements Suspicion {}

    private UnpropagatedWork() {}

    /**
     * Begins to watch the lambdas of a method.
     *
     * @param signature identifies the method in every application context of this JVM
     */
    static WatchedMethod watch(String signature, String name, LambdaScan.Findings findings) {
        WatchedMethod scanned = new WatchedMethod(name, findings);
        return scanned.lambdas.isEmpty()
                ? scanned
                : WATCHED.merge(
                        signature,
                        scanned,
                        (earlier, current) -> earlier.lambdas.equals(current.lambdas) && earlier.risk == current.risk
                                ? earlier
                                : current);
    }

    /** Notes that this thread handles a marked request, until the returned scope is closed. */
    public static SagaContext.Scope enterMarkedRequest() {
        return inherit(new MarkedRequest());
    }

    /** Returns an action that gives another thread the suspicion about this one, which has no saga. */
    public static Supplier<SagaContext.Scope> captureSuspicion() {
        Suspicion suspicion = suspect();
        return () -> inherit(suspicion);
    }

    private static SagaContext.Scope inherit(@Nullable Suspicion suspicion) {
        Suspicion before = INHERITED.get();
        INHERITED.set(suspicion);
        return before == null ? INHERITED::remove : () -> INHERITED.set(before);
    }

    /** Notes that this thread makes a call with a saga. */
    static void onCallWithSaga() {
        detachedLambdas().forEach(found -> PROPAGATING.add(found.lambda()));
    }

    /**
     * Returns whether a request that this thread sends without a saga needs the {@link #MARK}.
     *
     * @throws IllegalTransactionStateException if the request certainly belongs to a saga
     */
    public static boolean checkRequest(String httpMethod) {
        if (SagaCall.isSafe(httpMethod) || SagaBinding.isSuspended()) {
            return false;
        }
        Suspicion suspicion = suspect();
        if (suspicion instanceof Detached lambda) {
            if (lambda.origin().own()) {
                throw lost(lambda, "sends a " + httpMethod + " request");
            }
            if (LOGGED.add(lambda.lambda())) {
                LOG.warn(
                        "{} The called service will reject any step or saga.{}",
                        describe(lambda, "sends a request"),
                        REMEDY);
            }
        }
        return suspicion != null;
    }

    /**
     * Checks that this thread may start a saga without a parent.
     *
     * @throws IllegalTransactionStateException if it appears to have lost the parent
     */
    static void checkStart(String name) {
        Suspicion suspicion = SagaBinding.isSuspended() ? null : suspect();
        if (suspicion instanceof Detached lambda) {
            throw lost(lambda, "starts the saga \"" + name + "\"");
        }
        if (suspicion != null) {
            throw new IllegalTransactionStateException("The saga \"" + name + "\" cannot start, because the calling"
                    + " service sent the request from a thread without its own saga. This saga would stay in effect if"
                    + " that one were cancelled. Change the calling service." + REMEDY);
        }
    }

    /** Also logs and counts the rejection, because the thread may drop the exception. */
    private static IllegalTransactionStateException lost(Detached suspect, String action) {
        if (suspect.origin().own()) {
            suspect.method().rejections.incrementAndGet();
        }
        String message =
                describe(suspect, action) + " Its work would stay in effect if that saga were cancelled." + REMEDY;
        LOG.warn("{}", message);
        return new IllegalTransactionStateException(message);
    }

    private static String describe(Detached suspect, String action) {
        return "A task of " + suspect.origin().type() + " " + action + " on a thread without the saga of "
                + suspect.method().name + ".";
    }

    private static @Nullable Suspicion suspect() {
        Detached found = detachedLambdas().stream()
                .filter(lambda -> lambda.origin().own()
                        || (lambda.method().running.get() > 0 && !PROPAGATING.contains(lambda.lambda())))
                .reduce((inner, outer) -> inner.origin().own() ? inner : outer)
                .orElse(null);
        return found == null ? INHERITED.get() : found;
    }

    private static List<Detached> detachedLambdas() {
        if (WATCHED.isEmpty()) {
            return List.of();
        }
        List<StackFrame> frames = STACK.walk(all -> all.toList());
        List<Detached> found = new ArrayList<>();
        for (int i = 1; i < frames.size(); i++) {
            Lambda lambda = Lambda.at(frames.get(i), frames.get(i - 1));
            if (lambda != null) {
                for (WatchedMethod method : WATCHED.values()) {
                    Origin origin = method.lambdas.get(lambda);
                    if (origin != null && !contains(frames, origin.type(), origin.method())) {
                        found.add(new Detached(method, lambda, origin));
                    }
                }
            }
        }
        return found;
    }

    private static boolean contains(List<StackFrame> frames, String type, String method) {
        return frames.stream()
                .anyMatch(frame -> frame.getClassName().equals(type)
                        && frame.getMethodName().equals(method));
    }
}
