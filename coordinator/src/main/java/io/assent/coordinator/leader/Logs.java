package io.assent.coordinator.leader;

import java.util.List;
import java.util.Optional;

/** Provides access to the replicated logs hosted on this node. */
public interface Logs {

    /** Returns the logs of the hosted groups, ordered by group number. Always returns the same log instances. */
    List<Log> hosted();

    /** Returns the log of a group, or an empty result if this node does not host that group. */
    default Optional<Log> of(int group) {
        return hosted().stream().filter(log -> log.state().group() == group).findFirst();
    }
}
