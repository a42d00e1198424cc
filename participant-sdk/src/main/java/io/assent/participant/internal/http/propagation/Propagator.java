package io.assent.participant.internal.http.propagation;

import io.assent.participant.TransactionContext;
import io.assent.protocol.api.Headers;
import java.net.URI;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Starts the outgoing calls of transactions, for every kind of HTTP client. This class is thread-safe. */
public final class Propagator {

    private final String coordinators;
    private final BooleanSupplier acceptsVotes;
    private final UnpropagatedCalls unpropagated = new UnpropagatedCalls();
    private final ProvenPaths paths = new ProvenPaths();

    /**
     * Creates the propagator.
     *
     * @param coordinators the base URLs that are sent to called services as a hint
     * @param acceptsVotes whether the coordinators accept early votes; if not, none is requested
     */
    public Propagator(List<URI> coordinators, BooleanSupplier acceptsVotes) {
        this.coordinators = coordinators.stream().map(URI::toString).collect(Collectors.joining(", "));
        this.acceptsVotes = acceptsVotes;
    }

    /**
     * Registers a call, which the caller must close.
     *
     * @param template the URI template, or null
     */
    OutgoingCall start(TransactionContext context, String method, URI uri, @Nullable String template) {
        return new OutgoingCall(this, context, method, uri, template);
    }

    /** Returns whether a request without a transaction should have had one, and needs {@link Headers#UNPROPAGATED}. */
    boolean isUnpropagated() {
        return unpropagated.check();
    }

    String coordinators() {
        return coordinators;
    }

    boolean acceptsVotes() {
        return acceptsVotes.getAsBoolean();
    }

    ProvenPaths paths() {
        return paths;
    }
}
