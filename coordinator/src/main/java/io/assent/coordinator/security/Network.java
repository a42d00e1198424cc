package io.assent.coordinator.security;

import io.assent.transport.HostList;
import java.net.URI;

/** Whether the operator has declared the network private, so that credentials may cross it without TLS. */
enum Network {
    PRIVATE,
    UNTRUSTED;

    /** The property of that declaration. It covers the replicated log too. */
    static final String PROPERTY = "assent.raft.open";

    static final String REMEDY =
            "If the network is private, or a proxy encrypts the traffic, set " + PROPERTY + "=true.";

    /** Returns whether no stranger can read or change a request to the URL. */
    boolean protects(URI url) {
        return this == PRIVATE || "https".equalsIgnoreCase(url.getScheme()) || HostList.LOOPBACK.contains(url);
    }
}
