package io.assent.participant.internal.saga;

import io.assent.participant.internal.context.Attachments;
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
 * Records what one saga method, one call of {@code Sagas.run} or one incoming request has done in a saga. It is
 * attached to the {@link SagaContext} of that work. This class is thread-safe.
 *
 * <p>Closing a saga keeps every step that has committed, so the application must have seen the result of each. This
 * class therefore collects a {@linkplain StepReceipts receipt} for each step whose result has arrived, and a
 * {@link Doubt} for each call whose effect may differ from its result. A successful retry resolves a doubt. An
 * unresolved doubt that is <i>certain</i> forces the saga to be cancelled, whereas the coordinator decides about any
 * other.
 *
 * <p>An incoming request passes its receipts and doubts on to its caller, in a {@link #report}. The <i>initiator</i>,
 * which is a saga method or a {@code Sagas.run}, leaves them to {@link LraClient}, which decides whether the saga may
 * close. The initiator also has a <i>token</i>, which marks its steps at the coordinator.
 */
public final class SagaWork {

    /** The number of doubts, including requests in progress, that can be resolved. Further ones are permanent. */
    static final int MAX_DOUBTS = 10_000;

    /** The ID of the one doubt that stands for all those beyond the limit. No call has this ID, so none resolves it. */
    static final String OVERFLOW_ID = "";

    private static final boolean HAS_WEB_CLIENT = ClassUtils.isPresent(
            "org.springframework.web.reactive.function.client.WebClient", SagaWork.class.getClassLoader());

    private static final Logger LOG = LoggerFactory.getLogger(SagaWork.class);

    private final String callId;
    private final StepReceipts receipts;
    private final CallIds outgoingIds;

    /** The names of the steps without a key that have run, and so must not run again. See {@link StepCall}. */
    private final Set<String> unkeyedSteps = ConcurrentHashMap.newKeySet();

    /** The tasks that the application must wait for before the saga ends, and that have not finished yet. */
    private final Set<SagaTask> unfinished = ConcurrentHashMap.newKeySet();

    /** The doubts, by the ID of their request, step or nested saga. */
    private final Map<String, Doubt> doubts = new LinkedHashMap<>();

    private final EnumSet<CallEffect> effects = EnumSet.noneOf(CallEffect.class);

    /** Whether a call has succeeded without the receipt of a step, such as one to a service without the SDK. */
    private boolean hasSuccessWithoutReceipt;

    private volatile boolean ended;

    private SagaWork(String callId, String initiatorToken, CallIds outgoingIds) {
        this.outgoingIds = outgoingIds;
        this.receipts = new StepReceipts(initiatorToken);
        this.callId = callId;
        if (HAS_WEB_CLIENT) {
            // Installing the global hooks here keeps them out of an application that never has a saga.
            SubscriptionTask.ChainHooks.install();
        }
    }

    /**
     * Returns the work of this context. If there is none, creates one without a call ID or token. For the context of a
     * {@link SagaTask}, returns the work that has begun the task.
     */
    public static SagaWork of(SagaContext saga) {
        Object state = Attachments.of(saga)
                .updateAndGet(known -> known != null ? known : new SagaWork("", "", CallIds.ofInitiator()));
        return state instanceof SagaTask task ? task.work : (SagaWork) Objects.requireNonNull(state);
    }

    /**
     * Begins the work of an incoming request.
     *
     * @param identity a text that the request shares only with its retries, optionally followed by a semicolon and the
     *     initiator's token
     */
    static void beginRequest(SagaContext saga, String identity) {
        String[] parts = identity.split(";", 2);
        String call = parts[0];
        String token = parts.length == 2 ? parts[1] : "";
        CallIds ids =
                StepReceipts.isToken(token) ? CallIds.ofRequest(saga.id(), call) : CallIds.ofRequestWithoutToken(call);
        Attachments.of(saga).set(new SagaWork(CallIdAllocator.digest(call), token, ids));
    }

    /**
     * Begins the work of a saga method or a {@code Sagas.run}, which presents its receipts to a coordinator.
     *
     * @param token marks the steps of this work at the coordinator. If the parent has a token, that applies instead.
     */
    static SagaWork beginInitiator(SagaContext saga, @Nullable SagaContext parent, String token) {
        String inherited = parent == null ? "" : of(parent).receipts.initiator();
        CallIds ids =
                parent == null ? CallIds.ofInitiator() : of(parent).outgoingIds.nest();
        SagaWork work = new SagaWork("", inherited.isEmpty() ? token : inherited, ids);
        Attachments.of(saga).set(work);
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

    void addUnkeyedStep(String name) {
        unkeyedSteps.add(name);
    }

    void removeUnkeyedStep(String name) {
        unkeyedSteps.remove(name);
    }

    boolean hasRunUnkeyedStep(String name) {
        return unkeyedSteps.contains(name);
    }

    /** Adds a task whose successful calls are in doubt until it is removed. */
    void addUnfinishedTask(SagaTask task) {
        unfinished.add(task);
    }

    void removeUnfinishedTask(SagaTask task) {
        unfinished.remove(task);
    }

    /** Notes that the saga has ended. From then on, a {@link SagaTask} leaves it to the coordinator to reject steps. */
    void end() {
        ended = true;
    }

    boolean hasEnded() {
        return ended;
    }

    /** Notes that a step has succeeded. An earlier failure of any step is then no longer reported to the caller. */
    synchronized void onStepSucceeded() {
        effects.add(CallEffect.APPLIED);
        effects.remove(CallEffect.FAILED);
    }

    /** Notes a successful call that is not known to have run a step, and so does not clear an earlier failure. */
    synchronized void onSuccessWithoutReceipt() {
        hasSuccessWithoutReceipt = true;
    }

    /** Notes that the response has a successful status, although the SDK has rejected work of the request. */
    void onHiddenRejection() {
        add(CallEffect.FAILED);
    }

    /** Notes that the SDK has refused to send a call, so that the saga cannot close without it. */
    public void onRejectedCall(String cause, String remedy) {
        addOrReplaceDoubt(cause, Doubt.certainOf(cause, remedy));
    }

    synchronized void add(CallEffect effect) {
        effects.add(effect);
    }

    /** Adds or replaces the doubt about a call. Only a certain doubt can replace one that is certain. */
    synchronized void addOrReplaceDoubt(String id, Doubt doubt) {
        if (doubts.size() < MAX_DOUBTS || doubts.containsKey(id)) {
            doubts.merge(id, doubt, SagaWork::laterUnlessWeaker);
        } else {
            Doubt overflow = Doubt.Kind.TOO_MANY.about(Doubt.Subject.named("it"), MAX_DOUBTS);
            doubts.merge(OVERFLOW_ID, overflow.certainIf(doubt.certain()), SagaWork::laterUnlessWeaker);
        }
    }

    private static Doubt laterUnlessWeaker(Doubt earlier, Doubt later) {
        return earlier.certain() && !later.certain() ? earlier : later;
    }

    synchronized boolean hasDoubt(String id) {
        return doubts.containsKey(id);
    }

    synchronized void resolveDoubt(String id) {
        doubts.remove(id);
    }

    /** Returns the doubts, with the certain ones first. */
    List<Doubt> doubts() {
        // The tasks are read before the map. A task that is being abandoned first adds its doubts to the map, and then
        // leaves the set of unfinished tasks. The opposite order could therefore miss its doubts in both places.
        List<Doubt> all = new ArrayList<>();
        unfinished.forEach(task -> task.doubtIfLost(Doubt.Kind.NOT_AWAITED).ifPresent(all::add));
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
    String report(boolean error, boolean thrown) {
        // The receipts are read first. A call on another thread adds its doubt before its receipt, so the opposite
        // order could report that receipt without the doubt.
        List<String> known = receipts.all();
        Set<CallEffect> all = EnumSet.noneOf(CallEffect.class);
        doubts().forEach(doubt -> all.add(doubt.certain() ? CallEffect.UNCERTAIN : CallEffect.UNCONFIRMED));
        addEffectsOfCalls(all, error, thrown);
        return CallEffect.format(all, known);
    }

    /** Adds the effects of the calls so far, and those that follow from the way in which the request has ended. */
    private synchronized void addEffectsOfCalls(Set<CallEffect> all, boolean error, boolean thrown) {
        all.addAll(effects);
        // The caller would otherwise accept the steps of a handler that has failed halfway.
        boolean statusHidesException = thrown && !error;
        if (statusHidesException && effects.contains(CallEffect.APPLIED)) {
            all.add(CallEffect.FAILED);
        }
        if (hasSuccessWithoutReceipt) {
            // If a failed request reported APPLIED, the caller would record a certain doubt, although it is possible
            // that no step has run.
            boolean requestFailed = error || thrown;
            all.add(requestFailed ? CallEffect.UNCONFIRMED : CallEffect.APPLIED);
        }
    }

    /** Logs the first doubt, if there is one, of a request whose handler has nevertheless reported success. */
    void logIgnoredDoubt(SagaContext saga) {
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
