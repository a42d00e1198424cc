package io.assent.protocol.message;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The JSON representation of an acceptor. Component names are the JSON field names.
 *
 * @param id the replica id
 * @param incarnation the incarnation of the acceptor's storage, as 16 hexadecimal digits
 * @param url the base URL of the acceptor's node
 */
public record AcceptorAddress(
        @Nullable String id,
        @Nullable String incarnation,
        @Nullable String url) {

    /** Creates the JSON representation of the given acceptor. */
    public static AcceptorAddress of(AcceptorList.Entry acceptor) {
        return new AcceptorAddress(acceptor.id().replica(), acceptor.id().incarnationText(), acceptor.url());
    }

    /** Converts this address to an acceptor list entry. Returns empty if a field is missing or malformed. */
    public Optional<AcceptorList.Entry> toEntry() {
        if (id == null || incarnation == null || url == null) {
            return Optional.empty();
        }
        try {
            return Optional.of(new AcceptorList.Entry(AcceptorId.of(id, incarnation), url));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
