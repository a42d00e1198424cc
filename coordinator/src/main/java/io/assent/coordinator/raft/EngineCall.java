package io.assent.coordinator.raft;

import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.util.JavaUtils;

/** A request to the engine, which may fail in three ways: it throws, its future fails, or its reply says so. */
@FunctionalInterface
interface EngineCall {
    CompletableFuture<RaftClientReply> send() throws IOException;

    /** Sends it; completes with why it failed, or with nothing. */
    static CompletableFuture<Optional<Throwable>> failureOf(EngineCall call) {
        try {
            return call.send().handle((reply, failure) -> {
                if (failure != null) {
                    return Optional.of(JavaUtils.unwrapCompletionException(failure));
                }
                return reply.isSuccess()
                        ? Optional.empty()
                        : Optional.of(Objects.requireNonNullElseGet(
                                reply.getException(), () -> new IOException(reply.toString())));
            });
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.completedFuture(Optional.of(e));
        }
    }
}
