package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/transactions}: one page of search results.
 *
 * @param transactions the matching transactions, newest first
 * @param next the {@code cursor} value for the next page, or null if this is the last page
 * @param missing the nodes that did not contribute their data; empty if the response is complete
 * @param gaps the nodes that have crashed in the period of this page, and so may lack transactions permanently
 */
public record TransactionsView(
        List<FoundTransactionView> transactions,
        @Nullable String next,
        List<MissingNodeView> missing,
        @Nullable List<MissingNodeView> gaps) {

    /** Creates a page without gaps. */
    public TransactionsView(
            List<FoundTransactionView> transactions, @Nullable String next, List<MissingNodeView> missing) {
        this(transactions, next, missing, List.of());
    }
}
