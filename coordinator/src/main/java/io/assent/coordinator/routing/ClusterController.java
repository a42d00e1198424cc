package io.assent.coordinator.routing;

import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.SlotsView;
import io.assent.protocol.state.SlotRange;
import jakarta.servlet.http.HttpServletRequest;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** {@code GET /v1/cluster} and {@code GET /v1/cluster/slots}. */
@RestController
final class ClusterController {

    /** The number of groups cannot be changed, and so the slots stay where they are. */
    private static final long SLOTS_VERSION = 1;

    private final ClusterPicture picture;
    private final ClusterLayout layout;

    ClusterController(ClusterPicture picture, ClusterLayout layout) {
        this.picture = picture;
        this.layout = layout;
    }

    @GetMapping("/v1/cluster")
    ClusterView cluster(HttpServletRequest request) {
        return picture.take(IncomingRequest.of(request));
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
