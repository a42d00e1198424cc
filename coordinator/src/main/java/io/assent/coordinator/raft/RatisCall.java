package io.assent.coordinator.raft;

import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.util.JavaUtils;

/** An asynchronous Ratis request, which can fail by throwing, by failing its future, or with an unsuccessful reply. */
@FunctionalInterface
interface RatisCall {
    CompletableFuture<RaftClientReply> send() throws IOException;

    /** Sends the request on another thread, because Ratis blocks the sender while the group is busy. */
    static CompletableFuture<Optional<Throwable>> failureOf(Executor executor, RatisCall call) {
        CompletableFuture<Optional<Throwable>> result = new CompletableFuture<>();
        try {
            executor.execute(() -> {
                var _ = failureOf(call).thenAccept(result::complete);
            });
        } catch (RejectedExecutionException e) {
            result.complete(Optional.of(new IOException("The log has not accepted earlier requests yet", e)));
        }
        return result;
    }

    /** Sends the request and completes with the cause of any kind of failure, or with an empty result on success. */
    static CompletableFuture<Optional<Throwable>> failureOf(RatisCall call) {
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
