package io.assent.participant.internal.saga;

import io.assent.participant.internal.saga.CallIdAllocator.AssignedId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Assigns the IDs of the calls that one {@link SagaWork} makes. A retry of a call has the same ID, by which the called
 * service recognizes it. This class is thread-safe.
 *
 * <p>An ID is usually unique only within its saga. That fails in a service that starts a nested saga for each request:
 * a retry of the request starts another nested saga, whose steps have new rows and would run a second time. The calls in
 * such nested sagas therefore get <i>lasting</i> IDs, which are unique within the top-level saga and the same in each
 * retry. So do the calls that other services make for them. A step with a lasting ID can find the {@link
 * io.assent.protocol.saga.EquivalentStep} of an earlier attempt, and return its result.
 */
final class CallIds {

    /** Starts a lasting ID. */
    private static final String LASTING = "n-";

    private final CallIdAllocator allocator;

    /** Is hashed into each ID. It derives from the incoming request, so it is the same in a retry on any instance. */
    private final String seed;

    private final boolean lasting;

    /** The seed for the lasting IDs of nested sagas, or null if a retry cannot be recognized and runs them anew. */
    private final @Nullable String nestedSeed;

    /** Null unless these are the lasting IDs of a nested saga. */
    private final @Nullable CallIds parent;

    /** The actions that release the IDs of this nested saga and of those within it, up to a limit. */
    private final List<Runnable> releases = new ArrayList<>();

    private CallIds(String seed, boolean lasting, @Nullable String nestedSeed, @Nullable CallIds parent) {
        this.allocator = parent == null ? new CallIdAllocator() : parent.allocator;
        this.seed = seed;
        this.lasting = lasting;
        this.nestedSeed = nestedSeed;
        this.parent = parent;
    }

    /** Returns the IDs for work that no request has caused. */
    static CallIds ofInitiator() {
        return new CallIds("", false, null, null);
    }

    /** Returns the IDs for a request in a saga, whose caller has sent the ID of the call and the initiator's token. */
    static CallIds ofRequest(String sagaId, String callId) {
        boolean lasting = callId.startsWith(LASTING);
        String uniqueInTopLevelSaga = lasting ? callId : sagaId + " " + callId;
        return new CallIds(CallIdAllocator.digest(callId), lasting, uniqueInTopLevelSaga, null);
    }

    /** Returns the IDs for any other request. Different requests can share its description, so no ID is lasting. */
    static CallIds ofRequestWithoutToken(String description) {
        return new CallIds(CallIdAllocator.digest(description), false, null, null);
    }

    /** Returns the IDs for a nested saga. Siblings share an allocator, so that equal calls in two of them differ. */
    CallIds nest() {
        return nestedSeed == null ? ofInitiator() : new CallIds(nestedSeed, true, nestedSeed + " nested", this);
    }

    boolean areLasting() {
        return lasting;
    }

    /** Returns the ID of the call with this description. */
    AssignedId acquire(String call) {
        AssignedId assigned = allocator.acquire(seed + " " + call);
        if (!lasting) {
            return assigned;
        }
        // Both a failed call and its cancelled saga release the ID. The second must not take it from a later call.
        AtomicBoolean held = new AtomicBoolean(true);
        Runnable release = () -> {
            if (held.getAndSet(false)) {
                assigned.release().run();
            }
        };
        remember(release);
        return new AssignedId(LASTING + assigned.id(), release);
    }

    private synchronized void remember(Runnable release) {
        if (parent != null && releases.size() < CallIdAllocator.LIMIT) {
            releases.add(release);
            parent.remember(release);
        }
    }

    /**
     * Passes the IDs of a cancelled nested saga on to the next one. In a retry of the request, the first nested saga may
     * succeed, and its calls must have the same IDs as those of the one that has succeeded here.
     */
    synchronized void releaseAll() {
        releases.forEach(Runnable::run);
    }
}
