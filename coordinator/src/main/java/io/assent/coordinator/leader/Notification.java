package io.assent.coordinator.leader;

import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.ApplyResult;
import java.util.List;
import java.util.function.Predicate;

/**
 * An event posted to a group's event loop by the log, by delivery or by a commit protocol. Notifications are never
 * rejected, because each batch and each message in flight produces a bounded number of them.
 */
sealed interface Notification {

    /** The result of appending a batch. */
    sealed interface OfBatch extends Notification {
        Log.BatchId batch();
    }

    record Applied(Log.BatchId batch, long index, long term, List<ApplyResult> results) implements OfBatch {}

    record Rejected(Log.BatchId batch) implements OfBatch {}

    record Unknown(Log.BatchId batch) implements OfBatch {}

    record Gained(long term) implements Notification {}

    record Lost() implements Notification {}

    /** A notification for the leader that owns the given table. It is discarded if that leader has stepped down. */
    sealed interface OfTable extends Notification {
        TransactionTable table();
    }

    record Replied(TransactionTable table, Message message, Reply reply) implements OfTable {}

    record Failed(TransactionTable table, Message message, String error) implements OfTable {}

    /** An action to run on the event loop, typically the callback of an asynchronous response. */
    record Callback(TransactionTable table, Runnable action) implements OfTable {}

    /** A request to drain the leader and transfer leadership to one of the eligible replicas. */
    record HandOver(TransactionTable table, Predicate<String> eligible) implements OfTable {}

    record CapacityAvailable(TransactionTable table, String endpoint) implements OfTable {}
}
