package io.assent.transport;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/** Logs failed TLS handshakes. Clients retry, so each peer is reported at most once per interval. */
final class HandshakeLog {

    private static final Duration INTERVAL = Duration.ofMinutes(1);

    /** Failures of further peers are not logged until the interval ends. */
    private static final int MAX_PEERS = 64;

    private static final int MAX_MESSAGE_LENGTH = 400;
    private static final Logger LOG = LoggerFactory.getLogger(Tls.class);

    private final String property;
    private final Set<String> reported = new HashSet<>();
    private long intervalStart = System.nanoTime();

    HandshakeLog(String property) {
        this.property = property;
    }

    void failed(String peer, Throwable failure) {
        if (isDue(peer)) {
            // The text may quote the peer's certificate.
            LOG.warn(
                    "The TLS handshake with {} failed: {}. Check the certificates and trusted authorities of both"
                            + " sides. This side is configured by {}.",
                    RemoteText.singleLine(peer, MAX_MESSAGE_LENGTH),
                    RemoteText.singleLine(
                            NestedExceptionUtils.getMostSpecificCause(failure).toString(), MAX_MESSAGE_LENGTH),
                    property);
        }
    }

    private synchronized boolean isDue(String peer) {
        long now = System.nanoTime();
        if (now - intervalStart >= INTERVAL.toNanos()) {
            intervalStart = now;
            reported.clear();
        }
        return reported.size() < MAX_PEERS && reported.add(peer);
    }
}
