package io.assent.coordinator.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.when;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mockito.Mockito;

/** Tests for how long a node that has rejoined waits for the acceptors that included its lost replica. */
class AcceptorReplacementTest {

    private final GroupState state = new GroupState(0);

    @BeforeEach
    void recordAcceptors() {
        state.apply(new LogRecord.Version(ClusterVersion.LATEST), 1);
        state.apply(
                new LogRecord.Acceptors(new AcceptorList(Stream.of("n1", "n2", "n3")
                        .map(id -> new AcceptorList.Entry(new AcceptorId(id, 1), "http://" + id))
                        .toList())),
                1);
    }

    /** Asks the first of the group's members. */
    private boolean waits(String... members) {
        Log log = Mockito.mock(Log.class, Mockito.CALLS_REAL_METHODS);
        List<Log.Replica> replicas = Stream.of(members)
                .map(id -> new Log.Replica(ClusterNode.nodeOf(id), id, Log.Role.UNKNOWN, null, null))
                .toList();
        when(log.state()).thenReturn(state);
        when(log.replica()).thenReturn(members[0]);
        when(log.status()).thenReturn(new Log.Status(new Log.Leadership(2, "n3", false), true, true, replicas));
        return log.awaitsAcceptorReplacement();
    }

    @Test
    void onlyTheRejoinedNodeWaitsUntilTheFloorPassesTheOldAcceptors() {
        assertThat(waits("n1~a", "n2", "n3")).isTrue();
        assertThat(waits("n2", "n1~a", "n3")).isFalse();

        state.apply(new LogRecord.Settled(Horizon.endOf(1)), 2);

        assertThat(waits("n1~a", "n2", "n3")).isFalse();
    }

    @Test
    void nodeDoesNotWaitForAcceptorsThatHaveLostTheirMajority() {
        assertThat(waits("n1~a", "n2~b", "n3")).isFalse();
    }
}
