package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.LeaderTable;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.state.LogRecord;
import org.jspecify.annotations.Nullable;

/** What a {@link CommitProtocol} sees of its leader, and has it do. Used by the loop only, but for {@link #execute}. */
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

    /** Milliseconds since 1970. */
    public long now() {
        return context.now();
    }

    /** The group's log. */
    public Log log() {
        return context.log();
    }

    /** The transactions that it leads, and its term. */
    public LeaderTable table() {
        return table;
    }

    /** The role of a transaction that it leads, or null. */
    public @Nullable CoordinatorRole role(TransactionId id) {
        TransactionTable.Entry entry = table.get(id);
        return entry == null ? null : entry.role();
    }

    /** Has a transaction that it leads take a step. */
    public void advance(Step step) {
        TransactionTable.Entry entry = table.get(step.next().id());
        if (entry != null) {
            driver.advance(entry, step);
        }
    }

    /** Has it lead a transaction again of which the log knows nothing, if an earlier leader may have left it. */
    public void recover(TransactionId id) {
        driver.recover(id);
    }

    /** Hands a record to the log. */
    public void append(LogRecord record) {
        pipeline.add(record);
    }

    /** Lets something follow in the loop, unless the leader has ended by then. Any thread. */
    public void execute(Runnable action) {
        context.mailbox().post(new Notification.Then(table, action));
    }
}
