package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.store.BlockCache;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.TransactionStatus;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how the state machine applies log entries and which callbacks it invokes, without a Raft server. */
@Tag("G1")
@Tag("L5")
class GroupStateMachineTest {

    private static final LogEntry.Origin OTHER_NODE = new LogEntry.Origin("n2", 9);
    private static final TransactionId ID = Records.id(0, 3, 1);

    private final List<String> callbacks = new ArrayList<>();
    private final GroupStateMachine machine = new GroupStateMachine(
            0,
            new RecordingHooks(),
            new StoreSettings(Path.of("unused"), new BlockCache(1), LogCluster.properties(Map.of()), () -> 1));

    @Test
    void appliesAnEntryThatAnotherNodeProposed() {
        apply(1, 3, new LogEntry(OTHER_NODE, 1, 3, List.of(Records.founded(), Records.decided(ID))).toByteArray());

        assertThat(machine.state().read(ID)).isInstanceOf(TransactionStatus.Open.class);
        assertThat(machine.state().lastTerm()).isEqualTo(3);
        assertThat(callbacks).containsExactly("applied 1 [APPLIED, COMMITTED]");
    }

    @Test
    void ignoresAnEntryAppendedInALaterTermThanItWasProposedIn_G1_L5() {
        apply(1, 3, new LogEntry(OTHER_NODE, 1, 3, List.of(Records.founded())).toByteArray());
        apply(2, 5, new LogEntry(OTHER_NODE, 2, 3, List.of(Records.decided(ID))).toByteArray());

        assertThat(machine.state().read(ID)).isInstanceOf(TransactionStatus.Absent.class);
        assertThat(machine.state().lastTerm()).isEqualTo(5);
        assertThat(callbacks).containsExactly("applied 1 [APPLIED]", "applied 2 [OwnedBy[term=5]]");
    }

    @Test
    void anUnreadableEntryIsReportedAndStopsFurtherEntriesWithoutThrowing() {
        apply(1, 3, new LogEntry(OTHER_NODE, 1, 3, List.of(Records.founded())).toByteArray());
        apply(2, 3, new byte[] {99});
        apply(3, 4, new LogEntry(OTHER_NODE, 2, 4, List.of(Records.decided(ID))).toByteArray());
        machine.notifyTermIndexUpdated(5, 4);

        assertThat(callbacks).containsExactly("applied 1 [APPLIED]", "frozen 2");
        assertThat(machine.state().read(ID)).isNotInstanceOf(TransactionStatus.Open.class);
        assertThat(machine.state().lastTerm()).isEqualTo(3);
        assertThat(machine.getLastAppliedTermIndex()).isEqualTo(TermIndex.valueOf(3, 1));
    }

    @Test
    void reportsTheLeaderReadyOnlyAfterTheFirstEntryOfItsTermIsApplied() {
        machine.notifyTermIndexUpdated(4, 1);
        machine.notifyLeaderReady();
        machine.notifyTermIndexUpdated(6, 2);

        assertThat(callbacks).containsExactly("ready 6 at 6");
    }

    private void apply(long index, long term, byte[] content) {
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                        .setClientId(ByteString.copyFrom(new byte[16]))
                        .setLogData(ByteString.copyFrom(content)))
                .build();
        TransactionContext context = TransactionContext.newBuilder()
                .setStateMachine(machine)
                .setServerRole(RaftPeerRole.FOLLOWER)
                .setLogEntry(entry)
                .build();
        assertThat(machine.applyTransaction(context)).isCompleted();
    }

    private final class RecordingHooks implements GroupStateMachine.Hooks {
        @Override
        public @Nullable PendingBatch findPendingBatch(RaftClientRequest request) {
            return null;
        }

        @Override
        public void onApplied(LogEntry entry, TermIndex at, List<ApplyResult> results) {
            callbacks.add("applied " + at.getIndex() + " " + results);
        }

        @Override
        public void onLeaderReady(long term) {
            callbacks.add("ready " + term + " at " + machine.state().lastTerm());
        }

        @Override
        public void onNotLeader() {
            callbacks.add("not leading");
        }

        @Override
        public void onApplyFailed(TermIndex at, Throwable cause) {
            callbacks.add("frozen " + at.getIndex());
        }

        @Override
        public void onLogFailed(@Nullable Throwable cause) {
            callbacks.add("failed");
        }

        @Override
        public void onStoreFailed(Throwable cause) {
            callbacks.add("store failed");
        }

        @Override
        public void onClosed() {
            callbacks.add("closed");
        }
    }
}
