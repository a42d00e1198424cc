package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaContext;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.UUID;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The requests that one request or saga method has sent. To a step without a key, a second equal request looks like a
 * retry. Only the sender knows that the first has not failed, so it marks the second with {@value #HEADER}.
 */
public final class SentRequests {

    /** The header of a request that is not a retry, although an equal one was sent in the same saga. */
    public static final String HEADER = "Assent-Second-Call";

    /** The number of recent requests that one context remembers. */
    private static final int LIMIT = 1_024;

    /** An entry ends with its context. */
    private static final Map<SagaContext, SentRequests> ALL = Collections.synchronizedMap(new WeakHashMap<>());

    private final SequencedSet<Digest> notFailed = new LinkedHashSet<>();
    private volatile boolean secondCall;

    private record Digest(UUID target, UUID body) {}

    /** One request that is being sent. */
    public final class Attempt implements AutoCloseable {

        private final Digest digest;
        private final boolean first;
        private boolean succeeded;

        private Attempt(Digest digest, boolean first) {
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
        }

        /** Forgets a request that has failed, so that the next equal one is its retry. */
        @Override
        public void close() {
            if (first && !succeeded) {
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

    /** Notes a request that is about to be sent. */
    public Attempt start(String method, String url, byte @Nullable [] body) {
        Digest digest = new Digest(
                UUID.nameUUIDFromBytes((method + " " + url).getBytes(StandardCharsets.UTF_8)),
                UUID.nameUUIDFromBytes(body == null ? new byte[0] : body));
        return new Attempt(digest, remember(digest));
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
