package io.assent.coordinator.rest;

import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.coordinator.routing.Problem;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.MalformedTransactionIdException;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.state.GroupState;
import java.util.Optional;
import org.springframework.stereotype.Component;

/** Parses transaction IDs and checks that they belong to this cluster before any lookup in the log. */
@Component
public final class TransactionIds {

    private final ClusterLayout layout;
    private final HostedGroups groups;

    TransactionIds(ClusterLayout layout, HostedGroups groups) {
        this.layout = layout;
        this.groups = groups;
    }

    /**
     * Parses and validates the transaction ID of a request.
     *
     * @throws RejectedRequestException if the ID is malformed or forged, or names a group that this cluster does not
     *     have
     */
    public TransactionId read(String text) {
        TransactionId id;
        try {
            id = TransactionId.parse(text);
        } catch (MalformedTransactionIdException e) {
            throw RejectedRequestException.ofId(e.getMessage());
        }
        if (isForged(id)) {
            throw RejectedRequestException.ofId("The transaction ID was not issued by this cluster");
        }
        if (!isOfThisCluster(id) && !knowsAllGroups()) {
            throw RejectedRequestException.of(
                    ProblemType.NOT_READY,
                    "This node does not know the transaction's group, and its view of the cluster may be outdated. Retry the same request on another node.");
        }
        if (!isOfThisCluster(id)) {
            String detail = "The transaction ID refers to a group that does not exist in this cluster, so its"
                    + " outcome is unknown. Do not assume an outcome. Check the participants' data.";
            throw new RejectedRequestException(
                    Problem.of(ProblemType.EXPIRED, detail).about(id));
        }
        return id;
    }

    /** Returns whether a group that this node does not know is certain not to exist (E2). */
    boolean knowsAllGroups() {
        return layout.isCurrent();
    }

    /** Returns whether this cluster has the ID's home group. */
    boolean isOfThisCluster(TransactionId id) {
        return layout.group(id.group()).isPresent();
    }

    /** Returns whether the ID claims a current or past incarnation of a hosted group that did not issue it. */
    boolean isForged(TransactionId id) {
        Optional<GroupState> state = groups.group(id.group()).map(group -> group.state());
        IncarnationKey key = state.isEmpty() ? null : state.get().keyOf(id);
        return key != null && !id.isGenuine(key);
    }
}
