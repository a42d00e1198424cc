package io.assent.cli.change;

import io.assent.cli.client.ApiClient;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Text;
import io.assent.cli.status.Measurements;
import io.assent.cli.status.RemainingWork;
import io.assent.protocol.api.LayoutView;
import java.util.Optional;
import java.util.function.Predicate;

/** Derives the progress of a change of nodes, replicas or groups from the layout and the sizes of the replicas. */
record LayoutProgress(ApiClient client) {

    /**
     * Returns the progress towards a settled layout.
     *
     * @param goal what the settled layout must show, unless another request has overridden this one
     * @param success the message for that case
     */
    Progress towards(Predicate<LayoutView> goal, String success) {
        LayoutView layout = client.layout();
        if (layout.settled() && !goal.test(layout)) {
            throw new CommandException(
                    ExitCode.REJECTED,
                    "Another request has overridden this change. Check \"assent status\" and the audit log.");
        }
        return of(layout, success);
    }

    Progress of(LayoutView layout, String success) {
        return layout.settled() ? Progress.done(success) : Progress.pending(copies(layout) + RemainingWork.of(layout));
    }

    /** Returns the membership state of a node, or empty if the layout does not list it. */
    static Optional<String> stateOf(LayoutView layout, String node) {
        return layout.nodes().stream()
                .filter(listed -> listed.id().equals(node))
                .map(LayoutView.Node::state)
                .findFirst();
    }

    private String copies(LayoutView layout) {
        if (layout.replicaChangesLeft() == 0) {
            return "";
        }
        Measurements sizes = Measurements.fetch(client);
        StringBuilder text = new StringBuilder();
        long queued = 0;
        for (LayoutView.Group group : layout.groups()) {
            long total = sizes.bytes(group.id()).orElse(0L);
            String joining = group.joining();
            if (joining != null && total > 0) {
                String received = Text.bytes(sizes.bytes(group.id(), joining).orElse(0L));
                text.append("Group %s to %s: %s of %s. ".formatted(group.id(), joining, received, Text.bytes(total)));
            }
            queued += total
                    * group.target().stream()
                            .filter(node -> !group.nodes().contains(node))
                            .count();
        }
        return text + (queued == 0 ? "" : "Queued: " + Text.bytes(queued) + ". ");
    }
}
