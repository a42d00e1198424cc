package io.assent.coordinator.routing;

import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.SlotsView;
import io.assent.protocol.state.SlotRange;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Handles {@code GET /v1/cluster} and {@code GET /v1/cluster/slots}. */
@RestController
final class ClusterController {

    /** The version of the slot assignment. It is constant because the number of groups cannot change. */
    private static final long SLOTS_VERSION = 1;

    private static final Duration PATIENCE = Duration.ofSeconds(1);

    /** How long the merged view is cached, so that the load on other nodes does not grow with the number of callers. */
    private static final long FRESH_NANOS = Duration.ofSeconds(1).toNanos();

    private final ClusterLayout layout;
    private final OwnView ownView;
    private final OtherNodes others;
    private final ReentrantLock asking = new ReentrantLock();
    private @Nullable ClusterView last;
    private long lastAt;

    ClusterController(ClusterLayout layout, OwnView ownView, OtherNodes others) {
        this.layout = layout;
        this.ownView = ownView;
        this.others = others;
    }

    /** Returns this node's view merged with those of the other nodes, or only its own for a forwarded request. */
    @GetMapping("/v1/cluster")
    ClusterView cluster(HttpServletRequest request) {
        IncomingRequest incoming = IncomingRequest.of(request);
        if (incoming.forwarded() || layout.isAlone()) {
            return ownView.take();
        }
        asking.lock();
        try {
            if (last == null || System.nanoTime() - lastAt >= FRESH_NANOS) {
                last = new ClusterMerge(others.ask(incoming, ClusterView.class, PATIENCE)
                                .after(ownView.take()))
                        .view();
                lastAt = System.nanoTime();
            }
            return last;
        } finally {
            asking.unlock();
        }
    }

    @GetMapping("/v1/cluster/slots")
    SlotsView slots() {
        return new SlotsView(
                SLOTS_VERSION,
                layout.groups().stream().map(group -> range(group.id())).toList());
    }

    private SlotsView.Range range(int group) {
        SlotRange slots = layout.slotsOf(group);
        return new SlotsView.Range(slots.from(), slots.to(), group);
    }
}
