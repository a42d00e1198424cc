package io.assent.coordinator.search;

import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.Forwarder;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Serves {@code GET /v1/events}, which streams the transaction events of the whole cluster as Server-Sent Events.
 *
 * <p>The node that receives the request subscribes to the other nodes and merges their events into its own. Each
 * request occupies a virtual thread for its whole duration.
 */
@RestController
final class LiveEventsController {

    /** The idle time after which a keep-alive comment is sent, so that a disconnected peer is detected. */
    private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(3);

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);
    private static final Duration RECONNECT_DELAY = Duration.ofSeconds(1);
    private static final String DATA = "data: ";
    private static final String TOO_SLOW =
            "event: end\ndata: {\"reason\":\"Events were dropped because the client read them too slowly\"}\n\n";

    private static final Logger LOG = LoggerFactory.getLogger(LiveEventsController.class);

    private final ClusterLayout layout;
    private final Forwarder forwarder;
    private final LiveFeed feed;

    LiveEventsController(ClusterLayout layout, Forwarder forwarder, LiveFeed feed) {
        this.layout = layout;
        this.forwarder = forwarder;
        this.feed = feed;
    }

    @GetMapping(ApiPaths.EVENTS)
    void watch(HttpServletRequest request, HttpServletResponse response) throws IOException, InterruptedException {
        SearchCriteria criteria = SearchParameterParser.readLive(request.getParameterMap());
        IncomingRequest incoming = IncomingRequest.of(request);
        try (LiveFeed.Watcher watcher = feed.watch(criteria)) {
            if (!incoming.forwarded()) {
                watchOthers(incoming, watcher);
            }
            response.setContentType(MediaType.TEXT_EVENT_STREAM_VALUE);
            response.setCharacterEncoding(StandardCharsets.UTF_8);
            response.setHeader(HttpHeaders.CACHE_CONTROL, "no-store");
            write(watcher, response);
        }
    }

    private static void write(LiveFeed.Watcher watcher, HttpServletResponse response)
            throws IOException, InterruptedException {
        long lastWrite = System.nanoTime();
        while (watcher.isOpen()) {
            String json = watcher.next(Duration.ZERO);
            if (json == null) {
                response.flushBuffer(); // The queue is empty, so deliver what has been written.
                json = watcher.next(POLL_TIMEOUT);
            }
            if (json != null) {
                response.getOutputStream().write((DATA + json + "\n\n").getBytes(StandardCharsets.UTF_8));
            } else if (watcher.isBehind()) {
                response.getOutputStream().write(TOO_SLOW.getBytes(StandardCharsets.UTF_8));
                return;
            } else if (System.nanoTime() - lastWrite > KEEP_ALIVE_INTERVAL.toNanos()) {
                response.getOutputStream().write(":\n\n".getBytes(StandardCharsets.UTF_8));
            } else {
                continue;
            }
            lastWrite = System.nanoTime();
        }
    }

    private void watchOthers(IncomingRequest request, LiveFeed.Watcher watcher) {
        for (String url : layout.others(layout.nodes())) {
            Thread.ofVirtual().name("assent-events").start(() -> watch(request, url, watcher));
        }
    }

    /** Forwards another node's events for as long as the subscription is open, reconnecting after any failure. */
    private void watch(IncomingRequest request, String url, LiveFeed.Watcher watcher) {
        while (watcher.isOpen()) {
            try (Stream<String> lines = forwarder.follow(request, url)) {
                lines.takeWhile(line -> watcher.isOpen())
                        .filter(line -> line.startsWith(DATA + "{\"transaction\""))
                        .forEach(line -> watcher.offer(() -> line.substring(DATA.length()), line.length()));
            } catch (IOException | UncheckedIOException e) {
                LOG.debug("Failed to stream events from another node: url={}", url, e);
            }
            LockSupport.parkNanos(RECONNECT_DELAY.toNanos());
        }
    }
}
