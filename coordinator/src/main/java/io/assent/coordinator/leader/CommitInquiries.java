package io.assent.coordinator.leader;

import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Asks members whether they have committed, on behalf of a pause (C9). A member whose action is still being confirmed has
 * committed its database, but does not acknowledge COMMIT. Without this, a provider's outage would block every backup.
 *
 * <p>Confined to the group's event loop.
 */
final class CommitInquiries {

    private static final int MAX_BATCH = 100;
    private static final long REST_MILLIS = 100;

    /** A reader does not wait longer for a response, because other readers and the writers of group 0 wait behind it. */
    private static final long PATIENCE_MILLIS = 250;

    private final Leader.Context context;
    private final TransactionTable table;

    /** The endpoints with a request in flight, and when it was sent. */
    private final Map<String, Long> busySince = new HashMap<>();

    /** The endpoints whose last response has proved nothing, with the time until which they are left alone. */
    private final Map<String, Long> restsUntil = new HashMap<>();

    CommitInquiries(Leader.Context context, TransactionTable table) {
        this.context = context;
        this.table = table;
    }

    /** Sends one request to each of the members' endpoints that is free. Returns whether a response is due soon. */
    boolean ask(Map<TransactionId, List<Member>> members) {
        long now = context.now();
        restsUntil.values().removeIf(until -> until <= now);
        Map<Delivery.Address, List<Message>> batches = new LinkedHashMap<>();
        members.forEach((id, unfinished) -> {
            for (Member member : unfinished) {
                List<Message> batch = batches.computeIfAbsent(Outbox.addressOf(member), any -> new ArrayList<>());
                if (batch.size() < MAX_BATCH) {
                    batch.add(new Message.Inquire(id, member.participant(), table.term(), false, null));
                }
            }
        });
        batches.forEach(this::sendIfFree);
        return batches.keySet().stream()
                .map(address -> busySince.get(address.endpoint()))
                .anyMatch(since -> since != null && now - since < PATIENCE_MILLIS);
    }

    private void sendIfFree(Delivery.Address to, List<Message> batch) {
        if (!restsUntil.containsKey(to.endpoint()) && busySince.putIfAbsent(to.endpoint(), context.now()) == null) {
            var _ = context.delivery()
                    .inquire(to, batch)
                    .thenAccept(replies -> context.mailbox()
                            .post(new Notification.Callback(table, () -> record(to.endpoint(), batch, replies))));
        }
    }

    /** Accepts a report only for a branch that was asked, so that no endpoint speaks for another. */
    private void record(String endpoint, List<Message> batch, List<Reply> replies) {
        busySince.remove(endpoint);
        List<Message> committed = batch.stream()
                .filter(inquiry -> replies.stream().anyMatch(reply -> reportsCommit(reply, inquiry)))
                .toList();
        for (Message inquiry : committed) {
            TransactionEntry entry = table.get(inquiry.transaction());
            if (entry != null) {
                entry.markProven(inquiry.branch());
            }
        }
        if (committed.isEmpty()) {
            restsUntil.put(endpoint, context.now() + REST_MILLIS);
        }
    }

    private static boolean reportsCommit(Reply reply, Message inquiry) {
        return reply instanceof Reply.StateReported reported
                && reported.state() == BranchState.COMMITTED
                && reported.transaction().equals(inquiry.transaction())
                && reported.branch().equals(inquiry.branch());
    }
}
