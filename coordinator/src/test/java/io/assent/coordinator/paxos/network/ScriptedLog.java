package io.assent.coordinator.paxos.network;

import io.assent.coordinator.leader.Log;
import io.assent.protocol.TestIds;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.SlotRange;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A log stub whose state a test sets by applying records directly. */
final class ScriptedLog implements Log {

    static final long TERM = 5;

    private final GroupState state = new GroupState(TestIds.GROUP);
    private volatile boolean caughtUp;

    ScriptedLog() {
        state.apply(
                new LogRecord.Founded(
                        TestIds.INCARNATION, TestIds.KEY, 0, List.of(new SlotRange(0, SlotRange.SLOTS - 1))),
                1);
    }

    /** Makes the log report that it has applied all committed entries. */
    void markCaughtUp() {
        caughtUp = true;
    }

    void apply(LogRecord record) {
        state.apply(record, TERM);
    }

    @Override
    public void append(BatchId id, long term, List<LogRecord> batch) {
        throw new UnsupportedOperationException("Nothing is written in these tests");
    }

    @Override
    public void listen(Listener listener) {}

    @Override
    public GroupState state() {
        return state;
    }

    @Override
    public long appliedIndex() {
        return 1;
    }

    @Override
    public long staleMillis() {
        return 0;
    }

    @Override
    public Leadership leadership() {
        return new Leadership(TERM, "n1", true);
    }

    @Override
    public Status status() {
        return new Status(leadership(), caughtUp, true, List.of());
    }

    @Override
    public String replica() {
        return "n1";
    }

    @Override
    public CompletionStage<?> handOver(Predicate<String> to) {
        throw new UnsupportedOperationException("The leader does not change in these tests");
    }

    @Override
    public CompletionStage<Members> settle(String node, @Nullable String replica) {
        throw new UnsupportedOperationException("The members do not change in these tests");
    }
}
