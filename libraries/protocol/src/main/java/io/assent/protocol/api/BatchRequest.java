package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/batch}, which submits several independent requests at once.
 *
 * @param requests the requests, at most 256
 */
public record BatchRequest(@Nullable List<@Nullable Item> requests) {

    /**
     * One request in a batch. Exactly one of {@code begin}, {@code commit} and {@code abort} must be set, to the body
     * that the individual request would have.
     *
     * @param transaction the id of the transaction to commit or abort
     * @param key the optional idempotency key of a begin request
     * @param begin the body of a begin request
     * @param commit the body of a commit request
     * @param abort the body of an abort request
     */
    public record Item(
            @Nullable String transaction,
            @Nullable String key,
            @Nullable BeginRequest begin,
            @Nullable CommitRequest commit,
            @Nullable AbortRequest abort) {
        /** Returns the path of the equivalent individual request. */
        public String path() {
            String all = "/v1/transactions";
            return begin != null ? all : all + "/" + transaction + (commit != null ? "/commit" : "/abort");
        }

        /** Returns the body of the equivalent individual request. */
        public @Nullable Object body() {
            return begin != null ? begin : commit != null ? commit : abort;
        }
    }
}
