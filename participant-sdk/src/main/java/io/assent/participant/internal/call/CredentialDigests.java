package io.assent.participant.internal.call;

import io.assent.protocol.TransactionId;
import io.assent.protocol.api.Sha256;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Lets a service show that it has received the credentials of a call. An HTTP client removes them when it follows a
 * redirect to another origin (RFC 9110, section 15.4), so the target of such a redirect cannot compute the digests.
 */
public final class CredentialDigests {

    private CredentialDigests() {}

    /** Returns a digest for each credential among the headers of a call. */
    public static List<String> of(TransactionId transaction, CallHeaders headers) {
        List<String> digests = new ArrayList<>();
        for (String name : List.of("Authorization", "Cookie")) {
            String value = headers.first(name);
            if (value != null) {
                digests.add(HexFormat.of().formatHex(Sha256.of(transaction + " " + value)));
            }
        }
        return digests;
    }
}
