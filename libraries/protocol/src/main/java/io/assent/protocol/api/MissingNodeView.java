package io.assent.protocol.api;

/**
 * A node that did not contribute to a cluster-wide response, which may therefore be incomplete.
 *
 * @param node the node id
 * @param reason a human-readable description of the failure
 */
public record MissingNodeView(String node, String reason) {

    /** The reason given for a node that rejects a credential that the responding node has accepted. */
    public static final String REJECTS_CREDENTIALS = "The node rejects the credentials.";
}
