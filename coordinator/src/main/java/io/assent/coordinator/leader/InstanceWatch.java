package io.assent.coordinator.leader;

import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tells a leader's transactions when an instance on which they depend is lost (L13).
 *
 * <p>It probes the endpoint of each branch that has been open for a second, so short transactions cause no traffic. If
 * the initiator may hold the vote of a lost instance, it queries the member's fallback endpoint for the branch's state.
 *
 * <p>Confined to the group's event loop, except for the listener callbacks, which only post to the mailbox.
 */
final class InstanceWatch implements Delivery.Listener {

    private static final long CHECK_MILLIS = 250;

    /** At least the age of a probe's result, so that an outage that ended before a branch began cannot abort it. */
    private static final long MIN_AGE_MILLIS = 1_000;

    private final Leader.Context context;
    private final TransactionTable table;
    private final TransactionDriver driver;
    private Map<BranchKey, WatchedBranch> watched = new HashMap<>();
    private long nextCheckAt;

    private record BranchKey(TransactionId transaction, String participant) {}

    private static final class WatchedBranch {
        private final long since;
        private Delivery.@Nullable Outbound inquiry;
        private boolean unprepared;

        WatchedBranch(long since) {
            this.since = since;
        }
    }

    InstanceWatch(Leader.Context context, TransactionTable table, TransactionDriver driver) {
        this.context = context;
        this.table = table;
        this.driver = driver;
    }

    long nextCheckAt() {
        return table.size() == 0 ? Long.MAX_VALUE : nextCheckAt;
    }

    void runDueTasks(long now) {
        if (now < nextCheckAt) {
            return;
        }
        nextCheckAt = now + CHECK_MILLIS;
        Map<BranchKey, WatchedBranch> previous = watched;
        watched = new HashMap<>();
        for (TransactionEntry entry : table.entries()) {
            for (Member member : entry.role().members()) {
                if (entry.role().dependsOnInstanceOf(member)) {
                    BranchKey key = new BranchKey(entry.role().id(), member.participant());
                    WatchedBranch known = previous.remove(key);
                    WatchedBranch branch = known == null ? new WatchedBranch(now) : known;
                    watched.put(key, branch);
                    check(entry, member, branch, now);
                }
            }
        }
        previous.values().forEach(this::forgetInquiry);
    }

    private void check(TransactionEntry entry, Member member, WatchedBranch branch, long now) {
        String holder = HeldBranches.holderOf(member);
        String instance = holder == null ? member.endpoint() : holder;
        String problem =
                now - branch.since < MIN_AGE_MILLIS ? null : context.delivery().probe(instance);
        if (problem == null) {
            forgetInquiry(branch);
            return;
        }
        String participant = member.participant();
        entry.setLastError(participant, problem);
        // A holder never gives its vote to the initiator, so its transaction aborts without an inquiry.
        boolean unprepared = branch.unprepared || holder != null;
        driver.advance(
                entry, entry.role().on(new CoordinatorEvent.InstanceLost(participant, problem, unprepared), now));

        CoordinatorRole role = entry.role();
        String fallback = member.fallbackEndpoint();
        // At the member's own endpoint, the inquiry would replace the transaction's message in the queue.
        if (role.acceptsHandedOverVotes()
                && branch.inquiry == null
                && fallback != null
                && !fallback.equals(member.endpoint())) {
            Delivery.Outbound inquiry = new Delivery.Outbound(
                    new Delivery.Address(participant, fallback, null),
                    new Message.Inquire(role.id(), participant, table.term(), false, null));
            branch.inquiry = context.delivery().offer(fallback, List.of(inquiry), this) == 0 ? null : inquiry;
        }
    }

    private void forgetInquiry(WatchedBranch branch) {
        Delivery.Outbound inquiry = branch.inquiry;
        if (inquiry != null) {
            context.delivery().withdraw(inquiry.to().endpoint(), inquiry.message(), this);
            branch.inquiry = null;
            branch.unprepared = false;
        }
    }

    /** Withdraws the outstanding inquiries. */
    void retire() {
        watched.values().forEach(this::forgetInquiry);
    }

    @Override
    public void replied(Message message, Reply reply) {
        if (reply instanceof Reply.StateReported reported
                && (reported.state() == BranchState.NOT_VOTED || reported.state() == BranchState.ABORTED)) {
            context.mailbox().post(new Notification.Callback(table, () -> markUnprepared(message)));
        }
    }

    private void markUnprepared(Message inquiry) {
        WatchedBranch branch = watched.get(new BranchKey(inquiry.transaction(), inquiry.branch()));
        if (branch != null && branch.inquiry != null) {
            branch.unprepared = true;
            nextCheckAt = 0;
        }
    }

    @Override
    public void failed(Message message, String error) {
        // The queue retries the inquiry.
    }

    @Override
    public void laneFree(String endpoint) {
        // The next check offers the inquiry again.
    }
}
