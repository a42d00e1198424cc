package io.assent.protocol.message;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The JSON body of an acceptor's response to a {@link VotesForm}, with one item per vote in request order. Component
 * names are the JSON field names.
 */
public record VotesAnswerForm(@Nullable List<Item> replies) {

    /**
     * The acceptor's result for one vote.
     *
     * @param accepted whether the acceptor has durably accepted the vote
     * @param promised the promised ballot that prevented acceptance, or null if there is none
     */
    public record Item(
            @Nullable String transaction,
            @Nullable String branch,
            @Nullable Boolean accepted,
            @Nullable Long promised) {}
}
