package io.assent.participant.saga;

import io.assent.participant.internal.context.Attachable;
import io.assent.participant.internal.context.ThreadBinding;
import io.assent.protocol.wire.LraPaths;
import java.net.URL;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The saga in which the current thread works. This service has either started the saga or received it with a request.
 * The HTTP clients that the SDK configures send the saga's URL in the {@value #HEADER} header.
 *
 * <p>The SDK propagates a context to circuit breakers and to {@code @Async} methods that return a future. For any other
 * thread, use {@link #bind} or Micrometer's context propagation. A context is immutable, apart from state that only the
 * SDK uses.
 */
public final class SagaContext extends Attachable {

    /** The HTTP header that carries the URL of a saga. */
    public static final String HEADER = "Long-Running-Action";

    private static final int MAX_URL_LENGTH = 8_192;

    /**
     * Matches a base URL of visible ASCII characters, the coordinator's path, the ID (group 1) and an optional query.
     */
    private static final Pattern URL =
            Pattern.compile("https?://[!-~&&[^?#]]+" + LraPaths.BASE + "/(\\w[\\w.~-]{0,199})(\\?[!-~]*)?");

    private final String url;
    private final String id;

    /** A binding that must be closed on the thread that created it. */
    @FunctionalInterface
    public interface Scope extends AutoCloseable {

        @Override
        void close();
    }

    private SagaContext(String url, String id) {
        this.url = url;
        this.id = id;
    }

    /**
     * Returns a new context for the saga with this URL. The URL itself is never requested.
     *
     * @throws IllegalArgumentException if it is not the URL of a saga
     */
    public static SagaContext of(String url) {
        Matcher parts = URL.matcher(url);
        if (url.length() > MAX_URL_LENGTH || !parts.matches()) {
            throw new IllegalArgumentException("The URL of a saga must have the form http(s)://host/lra-coordinator/id"
                    + " and at most " + MAX_URL_LENGTH + " characters. Pass on the URL that its start returned.");
        }
        return new SagaContext(url, parts.group(1));
    }

    /** Returns the context of the current thread, or null if the thread is not in a saga. */
    public static @Nullable SagaContext current() {
        return ThreadBinding.SAGA.get() instanceof SagaContext saga ? saga : null;
    }

    /** Binds this context to the current thread. Closing the returned scope restores the previous context. */
    public Scope bind() {
        return ThreadBinding.SAGA.bind(this)::run;
    }

    /**
     * Unbinds the current thread's context until the returned scope is closed. The thread's requests meanwhile carry no
     * saga, and its writes are not part of a step.
     */
    public static Scope suspend() {
        return ThreadBinding.SAGA.bind(ThreadBinding.SUSPENDED)::run;
    }

    /**
     * Returns the URL that identifies the saga. Do not publish it, because anyone who knows it may be able to end the
     * saga.
     */
    public String url() {
        return url;
    }

    /**
     * Returns the last path segment of the URL, which identifies the saga at every coordinator. It includes the secret
     * part of the URL, so log {@link #toString()} instead.
     */
    public String id() {
        return id;
    }

    /**
     * Returns the ID under which operators find the saga. It is the {@link #id()} without its secret part, and is safe
     * to log.
     */
    @Override
    public String toString() {
        int startOfSecret = id.indexOf('-');
        return startOfSecret < 0 ? id : id.substring(0, startOfSecret);
    }
}
