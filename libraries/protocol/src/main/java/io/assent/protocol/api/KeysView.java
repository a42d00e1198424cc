package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response to {@code GET /v1/keys}.
 *
 * @param keys the public keys of the running coordinators
 * @param missing the nodes that did not report their key; empty if the response is complete
 */
public record KeysView(List<Key> keys, List<MissingNodeView> missing) {

    /**
     * The public key of a coordinator, which generates a new key pair at each start.
     *
     * @param id the ID by which signatures refer to the key
     * @param node the coordinator's node ID
     * @param algorithm Ed25519
     * @param publicKey the X.509 SubjectPublicKeyInfo, in Base64
     * @param bindsEndpoint always true, because every signature covers the URL of its endpoint
     */
    public record Key(
            String id,
            String node,
            String algorithm,
            String publicKey,
            @Nullable Boolean bindsEndpoint) {}
}
