package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The work that one {@link SagaContext} has done: a saga method, a call of {@code Sagas.run} or an incoming request.
 *
 * <p>Closing a saga keeps every step that has committed, so the application must know which those are. A <i>doubt</i> is
 * a call whose real effect may differ from the result that the application has seen, such as a request that timed out.
 * A successful retry resolves it. A request reports its remaining doubts to its caller as a {@link CallEffect}, and a
 * saga method with a doubt cancels its saga. This class is thread-safe.
 */
public final class SagaWork {

    /** The number of doubts, including requests in progress, that can be resolved. Further ones are permanent. */
    static final int MAX_DOUBTS = 10_000;

    private static final String REMEDY =
            "Closing it could keep other steps than the application expects. Repeat a failed call"
                    + " until it succeeds, or make it in a nested @Saga method and catch the exception outside that. If the"
                    + " call is not a step, wrap it in SagaContext.suspend().";

    /** An entry ends with its context. */
    private static final Map<SagaContext, SagaWork> ALL = Collections.synchronizedMap(new WeakHashMap<>());

    private final String callId;
    private final StepReceipts receipts;
    private final CallIdAllocator outgoingIds = new CallIdAllocator();
    private final Set<String> unkeyedSteps = ConcurrentHashMap.newKeySet();

    /** The descriptions of the doubts, by the ID of their request, step or nested saga. */
    private final Map<String, String> doubts = new LinkedHashMap<>();

    private final EnumSet<CallEffect> effects = EnumSet.noneOf(CallEffect.class);
    private long appliedCalls;
    private TimeoutScan.Risk risk = TimeoutScan.Risk.NONE;

    /** The ID of the saga method's or controller's thread. The thread itself could keep the context alive. */
    private long owner;

    private SagaWork(String callId, String initiator) {
        this.receipts = new StepReceipts(initiator);
        this.callId = callId;
    }

    /** Returns the work of this context. */
    public static SagaWork of(SagaContext saga) {
        return ALL.computeIfAbsent(saga, unused -> new SagaWork("", ""));
    }

    /**
     * Begins the work of an incoming request.
     *
     * @param identity a text that the request shares only with its retries, optionally followed by a semicolon and the
     *     initiator's token
     */
    public static void beginRequest(SagaContext saga, String identity) {
        String[] parts = identity.split(";", 2);
        ALL.put(saga, new SagaWork(CallIdAllocator.digest(parts[0]), parts.length == 2 ? parts[1] : ""));
    }

    /** Begins work that presents its receipts to a coordinator. It shares the token of a parent that has one. */
    static SagaWork beginInitiator(SagaContext saga, @Nullable SagaContext parent) {
        String inherited = parent == null ? "" : of(parent).receipts.initiator();
        SagaWork work = new SagaWork("", inherited.isEmpty() ? StepReceipts.newToken() : inherited);
        ALL.put(saga, work);
        return work;
    }

    /** Lets another context of the same saga contribute to the work of this one, and returns that work. */
    static SagaWork share(SagaContext saga, SagaContext other) {
        SagaWork work = of(saga);
        ALL.put(other, work);
        return work;
    }

    /** Returns the exception for a saga that is cancelled because of a doubt. */
    static SagaCancelledException cancelled(String saga, String doubt) {
        return new SagaCancelledException("The saga " + saga + " is cancelled, because " + doubt + ". " + REMEDY);
    }

    StepReceipts receipts() {
        return receipts;
    }

    /** Returns the ID of the incoming request, or the empty string if the context has none. */
    String callId() {
        return callId;
    }

    CallIdAllocator.Lease acquireId(String request) {
        return outgoingIds.acquire(callId + " " + request);
    }

    /** Returns the modifiable set of the steps without a key that have run. */
    Set<String> unkeyedSteps() {
        return unkeyedSteps;
    }

    /** Notes that this thread runs the method of this work, whose code has the given risk. */
    synchronized void onMethodEntered(TimeoutScan.Risk risk) {
        this.risk = risk;
        this.owner = Thread.currentThread().threadId();
    }

    /** Returns whether the method could abandon a call that this thread makes in the context, without the SDK noticing. */
    synchronized boolean mayAbandonUnnoticed(SagaContext saga) {
        return switch (risk) {
            case NONE -> false;
            case OWN_FUTURES -> SagaTask.originOf(saga) != owner;
            case ALL_FUTURES -> Thread.currentThread().threadId() != owner;
        };
    }

    /** Notes a successful call that has put a step into effect, or may have. */
    synchronized void onApplied() {
        appliedCalls++;
        effects.add(CallEffect.APPLIED);
    }

    /** Notes a call that is known to have run a step, which may replace one that has failed. */
    synchronized void onStepSucceeded() {
        effects.remove(CallEffect.FAILED);
    }

    synchronized long appliedCalls() {
        return appliedCalls;
    }

    synchronized void add(CallEffect effect) {
        effects.add(effect);
    }

    synchronized void addDoubt(String id, String description) {
        if (doubts.size() < MAX_DOUBTS || doubts.containsKey(id)) {
            doubts.put(id, description);
        } else {
            doubts.put("", "more than " + MAX_DOUBTS + " of its requests had no response at the same time");
        }
    }

    synchronized boolean hasDoubt(String id) {
        return doubts.containsKey(id);
    }

    synchronized void resolveDoubt(String id) {
        doubts.remove(id);
    }

    /** Describes the oldest doubt, as a clause such as "its request POST /rooms has no response". */
    public synchronized Optional<String> firstDoubt() {
        return doubts.values().stream().findFirst();
    }

    /**
     * Returns the value of the header {@value SagaCall#EFFECTS_HEADER}.
     *
     * @param failed whether to report a failure even if no step has failed
     */
    public synchronized String report(boolean failed) {
        Set<CallEffect> all = EnumSet.copyOf(effects);
        if (!doubts.isEmpty()) {
            all.add(CallEffect.UNCERTAIN);
        }
        if (failed) {
            all.add(CallEffect.FAILED);
        }
        return CallEffect.format(all, receipts.all());
    }
}
