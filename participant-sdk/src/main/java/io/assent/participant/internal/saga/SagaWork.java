package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaBinding;
import io.assent.participant.saga.SagaContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.util.ClassUtils;

/**
 * The work that one {@link SagaContext} has done: a saga method, a call of {@code Sagas.run} or an incoming request.
 *
 * <p>Closing a saga keeps every step that has committed, so the application must know which those are. A {@link Doubt} is
 * a call whose real effect may differ from the result that the application has seen, such as a request that timed out.
 * A successful retry resolves it. A request reports its remaining doubts to its caller as a {@link CallEffect}. A saga
 * with a certain doubt is cancelled. One with other doubts closes only if the coordinator finds a receipt for every
 * participant, which shows that those calls have reached none. This class is thread-safe.
 */
public final class SagaWork {

    /** The number of doubts, including requests in progress, that can be resolved. Further ones are permanent. */
    static final int MAX_DOUBTS = 10_000;

    private static final boolean WEB_CLIENT = ClassUtils.isPresent(
            "org.springframework.web.reactive.function.client.WebClient", SagaWork.class.getClassLoader());

    private static final Logger LOG = LoggerFactory.getLogger(SagaWork.class);

    private final String callId;
    private final StepReceipts receipts;
    private final CallIds outgoingIds;
    private final Set<String> unkeyedSteps = ConcurrentHashMap.newKeySet();
    private final Set<SagaTask> unfinished = ConcurrentHashMap.newKeySet();

    /** The doubts, by the ID of their request, step or nested saga. */
    private final Map<String, Doubt> doubts = new LinkedHashMap<>();

    private final EnumSet<CallEffect> effects = EnumSet.noneOf(CallEffect.class);
    private boolean calledOthers;
    private volatile boolean ended;

    private SagaWork(String callId, String initiator, CallIds outgoingIds) {
        this.outgoingIds = outgoingIds;
        this.receipts = new StepReceipts(initiator);
        this.callId = callId;
        if (WEB_CLIENT) {
            SubscriptionTask.install();
        }
    }

    /** Returns the work of this context. The context of a {@link SagaTask} contributes to the work that has begun it. */
    public static SagaWork of(SagaContext saga) {
        Object state = SagaBinding.stateOf(saga)
                .updateAndGet(known -> known != null ? known : new SagaWork("", "", CallIds.ofInitiator()));
        return state instanceof SagaTask task ? task.work : (SagaWork) Objects.requireNonNull(state);
    }

    /**
     * Begins the work of an incoming request.
     *
     * @param identity a text that the request shares only with its retries, optionally followed by a semicolon and the
     *     initiator's token
     */
    public static void beginRequest(SagaContext saga, String identity) {
        String[] parts = identity.split(";", 2);
        String initiator = parts.length == 2 ? parts[1] : "";
        CallIds ids = CallIds.ofRequest(saga.id(), parts[0], StepReceipts.isToken(initiator));
        SagaBinding.stateOf(saga).set(new SagaWork(CallIdAllocator.digest(parts[0]), initiator, ids));
    }

    /** Begins work that presents its receipts to a coordinator. It shares the token of a parent that has one, and otherwise has the given one. */
    static SagaWork beginInitiator(SagaContext saga, @Nullable SagaContext parent, String token) {
        String inherited = parent == null ? "" : of(parent).receipts.initiator();
        CallIds ids =
                parent == null ? CallIds.ofInitiator() : of(parent).outgoingIds.nest();
        SagaWork work = new SagaWork("", inherited.isEmpty() ? token : inherited, ids);
        SagaBinding.stateOf(saga).set(work);
        return work;
    }

    StepReceipts receipts() {
        return receipts;
    }

    /** Returns the ID of the incoming request, or the empty string if the context has none. */
    String callId() {
        return callId;
    }

    CallIds outgoingIds() {
        return outgoingIds;
    }

    /** Returns the modifiable set of the steps without a key that have run. */
    Set<String> unkeyedSteps() {
        return unkeyedSteps;
    }

    /** Returns the modifiable set of the tasks for which the application has to wait. */
    Set<SagaTask> unfinishedTasks() {
        return unfinished;
    }

    /** Notes that the saga has ended, so that the coordinator rejects further steps. */
    void end() {
        ended = true;
    }

    boolean hasEnded() {
        return ended;
    }

    /** Notes a successful call. Only one that is known to have run a step replaces a step that has failed. */
    synchronized void onApplied(boolean step) {
        if (step) {
            effects.add(CallEffect.APPLIED);
            effects.remove(CallEffect.FAILED);
        } else {
            calledOthers = true;
        }
    }

    /** Notes that a successful response stands for work that the SDK has rejected. */
    public void onHiddenRejection() {
        add(CallEffect.FAILED);
    }

    synchronized void add(CallEffect effect) {
        effects.add(effect);
    }

    /** Adds or replaces the doubt about a call. A certain one stays until it is resolved. */
    synchronized void addDoubt(String id, Doubt doubt) {
        boolean fits = doubts.size() < MAX_DOUBTS || doubts.containsKey(id);
        doubts.merge(
                fits ? id : "",
                fits ? doubt : Doubt.Kind.TOO_MANY.of("it", MAX_DOUBTS, doubt.certain()),
                (earlier, later) -> earlier.certain() && !later.certain() ? earlier : later);
    }

    synchronized boolean hasDoubt(String id) {
        return doubts.containsKey(id);
    }

    synchronized void resolveDoubt(String id) {
        doubts.remove(id);
    }

    /** Returns the doubts, with the certain ones first. */
    List<Doubt> doubts() {
        // An abandoned task adds its doubts before it counts as finished.
        List<Doubt> all = new ArrayList<>();
        unfinished.forEach(task -> task.doubt(Doubt.Kind.NOT_AWAITED).ifPresent(all::add));
        synchronized (this) {
            all.addAll(0, doubts.values());
        }
        all.sort(Comparator.comparing(doubt -> !doubt.certain()));
        return all;
    }

    /**
     * Returns the value of the header {@value SagaCall#EFFECTS_HEADER}.
     *
     * @param error whether the status is 4xx or 5xx
     * @param thrown whether the handler has thrown an exception
     */
    public String report(boolean error, boolean thrown) {
        List<String> known = receipts.all();
        Set<CallEffect> all = EnumSet.noneOf(CallEffect.class);
        doubts().forEach(doubt -> all.add(doubt.certain() ? CallEffect.UNCERTAIN : CallEffect.UNCONFIRMED));
        synchronized (this) {
            all.addAll(effects);
            if (thrown && !error && effects.contains(CallEffect.APPLIED)) {
                all.add(CallEffect.FAILED);
            }
            if (calledOthers) {
                all.add(error || thrown ? CallEffect.UNCONFIRMED : CallEffect.APPLIED);
            }
        }
        return CallEffect.format(all, known);
    }

    /** Logs a doubt that the successful response to a request passes on to the caller. */
    public void logIgnoredDoubt(SagaContext saga) {
        doubts().stream()
                .findFirst()
                .ifPresent(doubt -> LOG.atLevel(doubt.certain() ? Level.WARN : Level.DEBUG)
                        .log(
                                "A handler reported success, although {}. {} saga={}",
                                doubt.cause(),
                                doubt.remedy(),
                                saga));
    }
}
