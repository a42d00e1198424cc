package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Body of {@code POST /v1/batch}: requests that have nothing to do with each other but that they came up at the same time.
 *
 * @param requests at most 256
 */
public record BatchRequest(@Nullable List<@Nullable Item> requests) {

    /**
     * One request: exactly one of {@code begin}, {@code commit} and {@code abort}, which is what the request that does this
     * alone has as its body.
     *
     * @param transaction id of the transaction to commit or abort
     * @param key idempotency key of the begin; may be left out
     */
    public record Item(
            @Nullable String transaction,
            @Nullable String key,
            @Nullable BeginRequest begin,
            @Nullable CommitRequest commit,
            @Nullable AbortRequest abort) {
        /** The path to which it would be sent alone. */
        public String path() {
            String all = "/v1/transactions";
            return begin != null ? all : all + "/" + transaction + (commit != null ? "/commit" : "/abort");
        }

        /** The body that it would have alone. */
        public @Nullable Object body() {
            return begin != null ? begin : commit != null ? commit : abort;
        }
    }
}
