package io.assent.participant.internal.propagation.grpc;

import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Gives a call that is resent on another thread the metadata that the channel's interceptors have added to its first attempt. They often
 * take a user or a tenant from the calling thread.
 */
final class ApplicationMetadata extends ClientStreamTracer.Factory {

    private final long callingThread = Thread.currentThread().threadId();
    private @Nullable Metadata first;
    private boolean onOtherThread;

    synchronized void beginResend() {
        onOtherThread = Thread.currentThread().threadId() != callingThread;
    }

    /** The channel calls this after all interceptors, with the metadata that it is about to send. */
    @Override
    public synchronized ClientStreamTracer newClientStreamTracer(
            ClientStreamTracer.StreamInfo info, Metadata metadata) {
        if (first == null) {
            first = MetadataHeaders.copyOf(metadata).metadata();
            discard(first, ApplicationMetadata::belongsToAttempt);
        } else if (onOtherThread) {
            discard(metadata, name -> !belongsToAttempt(name));
            metadata.merge(first);
        }
        return new ClientStreamTracer() {};
    }

    private static boolean belongsToAttempt(String name) {
        return name.startsWith("assent-") || name.startsWith("grpc-");
    }

    private static void discard(Metadata metadata, Predicate<String> names) {
        metadata.keys().stream().filter(names).forEach(name -> {
            if (name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
                metadata.discardAll(Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER));
            } else {
                metadata.discardAll(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
            }
        });
    }
}
