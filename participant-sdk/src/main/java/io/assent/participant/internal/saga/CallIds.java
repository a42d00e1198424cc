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
 * <p>An <i>ordinary</i> ID is unique only within its saga, which does not suffice in this case:
 *
 * <ol>
 *   <li>A service handles a request by starting a nested saga, whose step books a room.
 *   <li>The response is lost, and the caller retries the request.
 *   <li>The service starts another nested saga. The step has not run in that saga, and would book a second room.
 * </ol>
 *
 * <p>The calls in such a nested saga therefore get <i>lasting</i> IDs, which are unique within the top-level saga and
 * the same in each retry of the request. A step with a lasting ID can find the {@link
 * io.assent.protocol.saga.EquivalentStep} of an earlier attempt, and return its result.
 *
 * <p>A call that fails <i>releases</i> its ID. The next equal call then gets the same ID, and so counts as a retry.
 */
abstract class CallIds {

    /** Tells the called service that an ID is lasting, so that it gives its own calls lasting IDs too. */
    private static final String LASTING_PREFIX = "n-";

    /** Returns the IDs for work that no request has caused. */
    static CallIds ofInitiator() {
        return new NeverLasting("");
    }

    /**
     * Returns the IDs for a request in a saga whose caller has sent both a call ID and the initiator's
     * {@linkplain StepReceipts token}.
     */
    static CallIds ofRequest(String sagaId, String callId) {
        return new InRequest(sagaId, callId);
    }

    /**
     * Returns the IDs for any other request. Its description may be only its HTTP method and path, which different
     * requests can share, so no ID is lasting.
     */
    static CallIds ofRequestWithoutToken(String description) {
        return new NeverLasting(CallIdAllocator.digest(description));
    }

    /** Returns the ID of the call with this description. */
    abstract AssignedId acquire(String call);

    /** Returns whether {@link #acquire} returns lasting IDs. */
    abstract boolean areLasting();

    /** Returns the IDs for a nested saga that this work starts. */
    abstract CallIds nest();

    /**
     * Releases the IDs of a cancelled nested saga, so that the next nested saga reuses them.
     *
     * <p>Suppose that a request's first nested saga is cancelled and its second succeeds. In a retry of the request,
     * the first may succeed. Its calls must then have the IDs that the second used before, or their steps would run
     * twice.
     */
    void releaseAll() {
        // Only an InNestedSaga shares its allocator with later nested sagas.
    }

    /** The IDs of work whose retry cannot be recognized, and therefore runs its nested sagas anew. */
    private static final class NeverLasting extends CallIds {

        private final Source source;

        NeverLasting(String seed) {
            this.source = new Source(new CallIdAllocator(), seed);
        }

        @Override
        AssignedId acquire(String call) {
            return source.ordinaryId(call);
        }

        @Override
        boolean areLasting() {
            return false;
        }

        @Override
        CallIds nest() {
            return ofInitiator();
        }
    }

    /** The IDs of the calls that a request makes outside its nested sagas. They are lasting if its own ID is. */
    private static final class InRequest extends CallIds {

        private final boolean lasting;
        private final Source source;

        /**
         * Identifies the request within the top-level saga. A lasting ID does so by itself, whereas an ordinary one
         * needs the ID of its saga.
         */
        private final String seedOfNestedSagas;

        InRequest(String sagaId, String callId) {
            this.lasting = callId.startsWith(LASTING_PREFIX);
            this.source = new Source(new CallIdAllocator(), CallIdAllocator.digest(callId));
            this.seedOfNestedSagas = lasting ? callId : sagaId + " " + callId;
        }

        @Override
        AssignedId acquire(String call) {
            return lasting ? source.lastingId(call) : source.ordinaryId(call);
        }

        @Override
        boolean areLasting() {
            return lasting;
        }

        @Override
        CallIds nest() {
            return new InNestedSaga(source.withSeed(seedOfNestedSagas), null);
        }
    }

    /**
     * The lasting IDs of a nested saga within an {@link InRequest}. All nested sagas of the request share its
     * allocator, so that equal calls in two of them get different IDs.
     */
    private static final class InNestedSaga extends CallIds {

        private final Source source;

        /** The nested saga around this one, or null if the request has started this one directly. */
        private final @Nullable InNestedSaga enclosing;

        /** The IDs that this saga and those within it have acquired, up to a limit. */
        private final List<AssignedId> acquired = new ArrayList<>();

        InNestedSaga(Source source, @Nullable InNestedSaga enclosing) {
            this.source = source;
            this.enclosing = enclosing;
        }

        @Override
        AssignedId acquire(String call) {
            AssignedId assigned = source.lastingId(call);
            remember(assigned);
            return assigned;
        }

        private synchronized void remember(AssignedId id) {
            if (acquired.size() < CallIdAllocator.LIMIT) {
                acquired.add(id);
                if (enclosing != null) {
                    enclosing.remember(id);
                }
            }
        }

        @Override
        boolean areLasting() {
            return true;
        }

        @Override
        CallIds nest() {
            return new InNestedSaga(source.withSeed(source.seed() + " nested"), this);
        }

        @Override
        synchronized void releaseAll() {
            acquired.forEach(AssignedId::release);
        }
    }

    /**
     * Creates IDs of both kinds.
     *
     * @param seed is hashed into each ID. It derives from the incoming request, so it is the same in a retry on any
     *     instance.
     */
    private record Source(CallIdAllocator allocator, String seed) {

        Source withSeed(String otherSeed) {
            return new Source(allocator, otherSeed);
        }

        AssignedId ordinaryId(String call) {
            return allocator.acquire(seed + " " + call);
        }

        /**
         * Returns a lasting ID, which is released at most once. Both a failed call and its cancelled saga release the
         * ID, and the second release must not take it from a later call.
         */
        AssignedId lastingId(String call) {
            AssignedId assigned = ordinaryId(call);
            AtomicBoolean held = new AtomicBoolean(true);
            Runnable releaseOnce = () -> {
                if (held.getAndSet(false)) {
                    assigned.release();
                }
            };
            return new AssignedId(LASTING_PREFIX + assigned.id(), releaseOnce);
        }
    }
}
