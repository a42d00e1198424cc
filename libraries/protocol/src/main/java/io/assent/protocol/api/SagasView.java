package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/sagas}: one page of search results.
 *
 * @param sagas the matching sagas, by {@code since}, newest first
 * @param next the {@code cursor} value for the next page, or null if this is the last page; a page that is not the
 *     last can be short or empty
 * @param missingGroups the groups whose leader did not respond; empty if the response is complete
 */
public record SagasView(
        List<SagaView.Summary> sagas, @Nullable String next, List<Integer> missingGroups) {}
