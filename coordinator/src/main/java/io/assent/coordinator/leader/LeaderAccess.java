package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.LeaderTable;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.state.LogRecord;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The view of the leader that a {@link CommitProtocol} uses to read its state and trigger actions.
 *
 * <p>Confined to the group's event loop, except for {@link #execute}.
 */
public final class LeaderAccess {

    private final TransactionDriver driver;
    private final TransactionTable table;
    private final Leader.Context context;
    private final AppendPipeline pipeline;

    LeaderAccess(TransactionDriver driver, TransactionTable table, Leader.Context context, AppendPipeline pipeline) {
        this.driver = driver;
        this.table = table;
        this.context = context;
        this.pipeline = pipeline;
    }

    /** Returns the current time in epoch milliseconds. */
    public long now() {
        return context.now();
    }

    /** Returns the group's replicated log. */
    public Log log() {
        return context.log();
    }

    /** Returns the leader's transaction table, which also provides its term. */
    public LeaderTable table() {
        return table;
    }

    /** Returns the role of a transaction in the leader's table, or null if it is not there. */
    public @Nullable CoordinatorRole role(TransactionId id) {
        TransactionEntry entry = table.get(id);
        return entry == null ? null : entry.role();
    }

    /** Executes a step of a transaction. Does nothing if the transaction is no longer in the leader's table. */
    public void advance(Step step) {
        TransactionEntry entry = table.get(step.next().id());
        if (entry != null) {
            driver.advance(entry, step);
        }
    }

    /**
     * Starts recovering a transaction that is absent from the log, if an earlier leader may have left it unfinished.
     */
    public void recover(TransactionId id) {
        driver.recover(id);
    }

    /** Queues a record for appending to the log. */
    public void append(LogRecord record) {
        pipeline.add(record);
    }

    /** Drains this leader and transfers leadership to one of the eligible replicas, as {@link Group#handOver} does. */
    public void handOver(Predicate<String> eligible) {
        context.mailbox().post(new Notification.HandOver(table, eligible));
    }

    /** Runs an action on the event loop, unless this leader has stepped down by then. May be called on any thread. */
    public void execute(Runnable action) {
        context.mailbox().post(new Notification.Callback(table, action));
    }
}
