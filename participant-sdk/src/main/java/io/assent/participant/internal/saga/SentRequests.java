package io.assent.participant.internal.saga;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.http.ConnectFailures;
import io.assent.participant.saga.SagaContext;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The requests that one request or saga method has sent. To a step without a key, a second equal request looks like a
 * retry. Only the sender knows that the first has not failed, so it marks the second with {@value #HEADER}.
 *
 * <p>The sender also knows which requests have no response. Their steps may have committed, so the saga must not close.
 */
public final class SentRequests {

    /** The header of a request that is not a retry, although an equal one was sent in the same saga. */
    public static final String HEADER = "Assent-Second-Call";

    /** The number of recent requests that one context remembers. */
    private static final int LIMIT = 1_024;

    private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");

    /** With these, a gateway reports that it has no response itself. */
    private static final Set<Integer> GATEWAY_ERRORS = Set.of(502, 504);

    /** An entry ends with its context. */
    private static final Map<SagaContext, SentRequests> ALL = Collections.synchronizedMap(new WeakHashMap<>());

    private final SequencedSet<Digest> notFailed = new LinkedHashSet<>();
    private final Set<Attempt> unanswered = new LinkedHashSet<>();
    private final AtomicLong acceptedChanges = new AtomicLong();

    /** The names of the steps that failed after a successful request, by their IDs. A saga limits its steps. */
    private final Map<String, String> failedSteps = new ConcurrentHashMap<>();

    private volatile boolean secondCall;
    private volatile @Nullable String uncancelled;

    private record Digest(UUID target, UUID body) {}

    /** One request that is being sent. */
    public final class Attempt implements AutoCloseable {

        private final Digest digest;
        private final boolean first;
        private final String description;
        private final AtomicBoolean closed = new AtomicBoolean();
        private volatile boolean succeeded;

        private Attempt(Digest digest, boolean first, String description) {
            this.description = description;
            this.digest = digest;
            this.first = first;
        }

        /** Returns whether the request needs the header. The requests of a second call are second calls too. */
        public boolean isSecondCall() {
            return !first || secondCall;
        }

        /** Notes the status of the response. */
        public void onResponse(int status) {
            succeeded = status < 400;
            if (succeeded) {
                countIfAwaited(this);
                answer(attempt -> attempt.digest.equals(digest));
            } else if (!GATEWAY_ERRORS.contains(status)) {
                answer(this::equals);
            }
        }

        /** Notes that the request has failed without a response. */
        public void onFailure(Throwable failure) {
            if (ConnectFailures.isConnectFailure(failure)) {
                answer(this::equals);
            }
        }

        /** Forgets a request that has failed, so that the next equal one is its retry. */
        @Override
        public void close() {
            if (!closed.getAndSet(true) && first && !succeeded) {
                forget(digest);
            }
        }
    }

    private SentRequests() {}

    /** Returns the requests of this context. */
    public static SentRequests of(SagaContext saga) {
        return ALL.computeIfAbsent(saga, unused -> new SentRequests());
    }

    /** Notes that the context belongs to an incoming request with the header. */
    public void markSecondCall() {
        secondCall = true;
    }

    boolean isSecondCall() {
        return secondCall;
    }

    /** Notes that the steps of a nested saga would close with this one, although their method has failed. */
    void onUncancelled(String nestedSaga) {
        uncancelled = nestedSaga;
    }

    /** Returns the number of successful requests that may have run a step. */
    long acceptedChanges() {
        return acceptedChanges.get();
    }

    /** Notes that a step has rolled back, whereas a step that it called may be in effect. */
    void onStepFailedAfterRequest(String id, String name) {
        failedSteps.put(id, name);
    }

    /** Notes that a step is in effect, together with the requests of its earlier attempts. */
    void onStepCommitted(String id) {
        failedSteps.remove(id);
    }

    /** Describes work that may be in effect although its caller has seen no success. */
    synchronized Optional<String> uncertainWork() {
        return unanswered.stream()
                .findFirst()
                .map(attempt -> "its request " + attempt.description + " has no response")
                .or(() -> failedSteps.values().stream()
                        .findFirst()
                        .map(name -> "its step \"" + name + "\" failed after a successful request"))
                .or(() -> Optional.ofNullable(uncancelled)
                        .map(name -> "its nested saga \"" + name + "\" could not be cancelled"));
    }

    /** Notes a request that is about to be sent. */
    public Attempt start(String method, String url, byte @Nullable [] body) {
        Digest digest = new Digest(
                UUID.nameUUIDFromBytes((method + " " + url).getBytes(StandardCharsets.UTF_8)),
                UUID.nameUUIDFromBytes(body == null ? new byte[0] : body));
        // The query and the user information can hold secrets.
        String description = method + " " + url.split("[?#]", 2)[0].replaceFirst("//[^/]*@", "//");
        Attempt attempt = new Attempt(digest, remember(digest), description);
        // A step cannot run in its caller's distributed transaction.
        if (!SAFE_METHODS.contains(method) && TransactionContext.current() == null) {
            await(attempt);
        }
        return attempt;
    }

    private synchronized void await(Attempt attempt) {
        if (unanswered.size() < LIMIT) {
            unanswered.add(attempt);
        }
    }

    private synchronized void countIfAwaited(Attempt attempt) {
        if (unanswered.contains(attempt)) {
            acceptedChanges.incrementAndGet();
        }
    }

    private synchronized void answer(Predicate<Attempt> attempts) {
        unanswered.removeIf(attempts);
    }

    private synchronized boolean remember(Digest digest) {
        boolean added = notFailed.add(digest);
        if (notFailed.size() > LIMIT) {
            notFailed.removeFirst();
        }
        return added;
    }

    private synchronized void forget(Digest digest) {
        notFailed.remove(digest);
    }
}
