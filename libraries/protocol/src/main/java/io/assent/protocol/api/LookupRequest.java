package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/outcomes/lookup}.
 *
 * @param branches required; the branches to look up, at most 1,000
 */
public record LookupRequest(@Nullable List<@Nullable Item> branches) {

    /**
     * A branch whose outcome is requested.
     *
     * @param transaction required; the transaction id
     * @param branch required; the participant id
     */
    public record Item(
            @Nullable String transaction, @Nullable String branch) {}
}
