package io.assent.coordinator.cluster.contradiction;

import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.OtherNodes;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.ContradictionsView;
import io.assent.protocol.wire.ApiPaths;
import io.swagger.v3.oas.annotations.Hidden;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Handles {@code /v1/cluster/contradictions}. Neither request needs a leader. */
@RestController
final class ContradictionsController {

    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(1);
    private static final int MAX_TEXT_LENGTH = 2_000;

    private final ContradictionList list;
    private final OtherNodes others;

    /** The contradiction because of which a node is stopping. */
    record FatalForm(@Nullable String node, @Nullable String message) {}

    ContradictionsController(ContradictionList list, OtherNodes others) {
        this.list = list;
        this.others = others;
    }

    /** Merges the lists of all nodes that respond. A fatal contradiction is in several of them, and is returned once. */
    @GetMapping(ApiPaths.CLUSTER_CONTRADICTIONS)
    ContradictionsView list(HttpServletRequest request) {
        List<ContradictionsView> views = others.query(
                        IncomingRequest.of(request), ContradictionsView.class, NODE_TIMEOUT)
                .after(new ContradictionsView(list.entries()));
        Set<List<@Nullable String>> seen = new HashSet<>();
        return new ContradictionsView(views.stream()
                .flatMap(view -> view.contradictions().stream())
                .sorted(Comparator.comparing(ContradictionsView.Entry::at).reversed())
                .filter(entry -> seen.add(Arrays.asList(entry.node(), entry.transaction(), entry.message())))
                .toList());
    }

    @Hidden // Used only between nodes.
    @PostMapping(ApiPaths.CLUSTER_CONTRADICTIONS)
    void addFatal(@RequestBody FatalForm form) {
        list.addFatal(singleLine(form.node(), "node"), singleLine(form.message(), "message"));
    }

    private static String singleLine(@Nullable String text, String field) {
        if (text == null || text.isBlank() || text.length() > MAX_TEXT_LENGTH) {
            throw RejectedRequestException.ofField(field, "must have 1 to " + MAX_TEXT_LENGTH + " characters");
        }
        return text.replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]+", " ");
    }
}
