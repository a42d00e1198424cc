package io.assent.coordinator.rest;

import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.coordinator.routing.Problem;
import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.MalformedTransactionIdException;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.state.GroupState;
import java.util.Optional;
import org.springframework.stereotype.Component;

/** Tells ids of this cluster from others, before anybody spends a look at the log on them. */
@Component
public final class TransactionIds {

    private final ClusterLayout layout;
    private final HostedGroups groups;

    TransactionIds(ClusterLayout layout, HostedGroups groups) {
        this.layout = layout;
        this.groups = groups;
    }

    /**
     * The id that a path names.
     *
     * @throws RefusedRequestException when it is malformed, forged, or of a group that this cluster does not have
     */
    public TransactionId read(String text) {
        TransactionId id;
        try {
            id = TransactionId.parse(text);
        } catch (MalformedTransactionIdException e) {
            throw RefusedRequestException.ofId(e.getMessage());
        }
        if (isForged(id)) {
            throw RefusedRequestException.ofId("No coordinator of this cluster issued this id");
        }
        if (!isOfThisCluster(id)) {
            String detail =
                    "The id is of a group that this cluster does not have, so its outcome is not known here. Ask an"
                            + " operator, and never presume an outcome.";
            throw new RefusedRequestException(
                    Problem.of(ProblemType.EXPIRED, detail).about(id));
        }
        return id;
    }

    /** Whether the cluster has the id's home group. */
    boolean isOfThisCluster(TransactionId id) {
        return layout.group(id.group()).isPresent();
    }

    /** Whether the id names an incarnation that a group held here has or had, and was not issued by it. */
    boolean isForged(TransactionId id) {
        Optional<GroupState> state = groups.group(id.group()).map(group -> group.state());
        IncarnationKey key = state.isEmpty() ? null : state.get().keyOf(id);
        return key != null && !id.isGenuine(key);
    }
}
