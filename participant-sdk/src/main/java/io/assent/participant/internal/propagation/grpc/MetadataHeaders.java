package io.assent.participant.internal.propagation.grpc;

import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.saga.SagaCall;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import io.grpc.Metadata;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** Assent's headers in gRPC's metadata. */
record MetadataHeaders(Metadata metadata) implements CallHeaders.Writable {

    /** The trailer with the type of a {@link Problem}. */
    static final String PROBLEM = "Assent-Problem";

    /** The trailer with the address of the instance that would accept a rejected call. */
    static final String INSTANCE = "Assent-Instance";

    /** The trailers that only the SDK may read or write. */
    private static final List<String> REPORTS =
            List.of(Headers.BRANCH, SagaCall.EFFECTS_HEADER, Headers.RESEND, PROBLEM, INSTANCE);

    /** Bounded, because every name is a constant. */
    private static final Map<String, Metadata.Key<String>> KEYS = new ConcurrentHashMap<>();

    private static Metadata.Key<String> keyOf(String name) {
        return KEYS.computeIfAbsent(name, _ -> Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
    }

    static MetadataHeaders copyOf(Metadata original) {
        Metadata copy = new Metadata();
        copy.merge(original);
        return new MetadataHeaders(copy);
    }

    @Override
    public List<String> all(String name) {
        Iterable<String> values = metadata.getAll(keyOf(name));
        return values == null
                ? List.of()
                : StreamSupport.stream(values.spliterator(), false).toList();
    }

    @Override
    public void set(String name, String value) {
        remove(name);
        metadata.put(keyOf(name), value);
    }

    @Override
    public void remove(String name) {
        metadata.discardAll(keyOf(name));
    }

    /** Returns whether these trailers come from the SDK of the called service. */
    boolean hasReport() {
        return REPORTS.stream().anyMatch(this::has);
    }

    /** Removes the SDK's trailers, which a handler would otherwise pass to its own caller with an exception. */
    void removeReports() {
        REPORTS.forEach(this::remove);
    }

    @Nullable
    ProblemType problemType() {
        String urn = first(PROBLEM);
        return urn == null ? null : ProblemType.ofUrn(urn).orElse(null);
    }
}
