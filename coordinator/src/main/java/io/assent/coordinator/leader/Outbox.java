package io.assent.coordinator.leader;

import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Collects the outgoing messages of one event loop iteration by endpoint and passes them to {@link Delivery}.
 *
 * <p>A message that does not fit into its queue is not buffered. It is derived again from the transaction's state when
 * the queue has capacity.
 *
 * <p>Confined to the group's event loop, except for the listener callbacks, which run on delivery threads and only post
 * to the mailbox.
 */
final class Outbox implements Delivery.Listener {

    // One more than a queue holds: if a backlog remains, the queue rejects a message and calls laneFree again later.
    private static final int MAX_REQUEUED = Delivery.QUEUE_CAPACITY + 1;

    private final Delivery delivery;
    private final Mailbox mailbox;
    private final TransactionTable table;
    private final Map<String, List<Delivery.Outbound>> pendingByEndpoint = new LinkedHashMap<>();

    Outbox(Delivery delivery, Mailbox mailbox, TransactionTable table) {
        this.delivery = delivery;
        this.mailbox = mailbox;
        this.table = table;
    }

    /** Queues a message from a transaction to one of its members. */
    void add(CoordinatorRole role, Message message) {
        role.member(message.branch()).filter(m -> !m.endpoint().isEmpty()).ifPresent(m -> add(m, message));
    }

    private void add(Member member, Message message) {
        String holder = HeldBranches.holderOf(member);
        if (holder != null && message instanceof Message.Prepare) {
            add(new Delivery.Address(member.participant(), holder, member.endpoint()), message);
            return;
        }
        if (message instanceof Message.Abort abort) {
            tellHolder(member, abort);
        }
        add(addressOf(member), message);
    }

    private void add(Delivery.Address address, Message message) {
        pendingByEndpoint
                .computeIfAbsent(address.endpoint(), any -> new ArrayList<>())
                .add(new Delivery.Outbound(address, message));
    }

    /**
     * Returns the address for a member's vote and outcome. A {@linkplain HeldBranches held branch} gets no fallback,
     * because that field names its holder, which can only prepare or discard the branch and never commits it.
     */
    static Delivery.Address addressOf(Member member) {
        String fallback = HeldBranches.holderOf(member) == null ? member.fallbackEndpoint() : null;
        return new Delivery.Address(member.participant(), member.endpoint(), fallback);
    }

    /** The fallback ends the retries if the holder is gone. */
    private void tellHolder(Member member, Message.Abort abort) {
        String holder = HeldBranches.holderOf(member);
        if (holder != null) {
            Delivery.Address address = new Delivery.Address(member.participant(), holder, member.endpoint());
            delivery.tell(new Delivery.Outbound(address, abort), HeldBranches.ABORT_LISTENER);
        }
    }

    /** Requests the resolver's vote after a holder has prepared its branch, unless that vote is no longer needed. */
    private void onHolderPrepared(Message.Prepare prepare) {
        for (Member member : prepare.members()) {
            String holder = HeldBranches.holderOf(member);
            if (holder != null && member.participant().equals(prepare.branch())) {
                withdraw(holder, prepare);
                if (awaitsVote(prepare)) {
                    add(addressOf(member), HeldBranches.forResolver(prepare));
                }
            }
        }
    }

    private boolean awaitsVote(Message.Prepare prepare) {
        TransactionEntry entry = table.get(prepare.transaction());
        return entry != null
                && entry.role().pendingMessages().stream()
                        .anyMatch(pending -> pending instanceof Message.Prepare
                                && pending.branch().equals(prepare.branch()));
    }

    /**
     * Sends ABORT to branches that the initiator named but that the transaction does not notify itself, because they
     * hold locks for work that will never commit. Delivery is best effort: a branch that misses the message finds out
     * when its own timeout expires.
     *
     * @param aborted the view of the transaction that was returned to the initiator
     */
    void abortUnenlisted(List<CommitMember> reportedBranches, Transaction aborted) {
        TransactionEntry entry = table.get(aborted.id());
        List<Member> members = entry == null ? List.of() : entry.role().members();
        for (CommitMember branch : reportedBranches) {
            String endpoint = branch.endpoint();
            boolean enlisted = members.stream()
                    .anyMatch(m -> m.participant().equals(branch.participant())
                            && m.endpoint().equals(endpoint));
            boolean rolledBack = aborted.branches().stream()
                    .anyMatch(b -> b.participant().equals(branch.participant())
                            && Objects.equals(b.endpoint(), endpoint)
                            && b.state() == Transaction.BranchState.ABORTED);
            Member member = branch.toMember();
            if (member != null && !enlisted && !rolledBack) {
                Message.Abort abort = new Message.Abort(aborted.id(), branch.participant(), table.term());
                tellHolder(member, abort);
                delivery.tell(new Delivery.Outbound(addressOf(member), abort), this);
            }
        }
    }

    /**
     * Returns the known reasons why members have not voted, by participant, and records each as the branch's last
     * error. A current endpoint problem takes precedence over an earlier message failure.
     */
    Map<String, String> collectVoteProblems(TransactionEntry entry) {
        Map<String, String> problems = new HashMap<>();
        for (Transaction.Branch branch : entry.toView().branches()) {
            String endpoint = branch.endpoint();
            if (branch.vote() == null && endpoint != null) {
                String currentProblem = delivery.problemOf(endpoint);
                String fallback = branch.fallbackEndpoint();
                if (currentProblem == null && fallback != null && HeldBranches.isHolder(fallback)) {
                    currentProblem = delivery.problemOf(fallback);
                }
                String problem = currentProblem == null ? branch.lastError() : currentProblem;
                if (problem != null) {
                    entry.setLastError(branch.participant(), problem);
                    problems.put(branch.participant(), problem);
                }
            }
        }
        return problems;
    }

    /** Withdraws all outstanding messages of a transaction that has finished without replies to them. */
    void withdraw(CoordinatorRole role) {
        withdraw(role, any -> true);
    }

    /** Withdraws a transaction's outstanding messages to the selected participants. */
    void withdraw(CoordinatorRole role, Predicate<String> participants) {
        for (Message message : role.pendingMessages()) {
            role.member(message.branch())
                    .filter(member -> participants.test(member.participant()))
                    .ifPresent(member -> withdraw(member.endpoint(), message));
        }
    }

    private void withdraw(String endpoint, Message message) {
        List<Delivery.Outbound> messages = pendingByEndpoint.get(endpoint);
        if (messages != null) {
            messages.removeIf(outbound -> outbound.message().equals(message));
        }
        delivery.withdraw(endpoint, message, this);
    }

    void flush() {
        pendingByEndpoint.forEach((endpoint, messages) -> {
            int accepted = delivery.offer(endpoint, messages, this);
            for (Delivery.Outbound rejected : messages.subList(accepted, messages.size())) {
                table.addToBacklog(endpoint, rejected.message().transaction());
            }
        });
        pendingByEndpoint.clear();
    }

    /** Queues the outstanding messages of the transactions that found this endpoint's queue full. */
    void requeueBacklog(String endpoint) {
        for (TransactionEntry entry : table.takeBacklog(endpoint, MAX_REQUEUED)) {
            CoordinatorRole role = entry.role();
            for (Message message : role.pendingMessages()) {
                role.member(message.branch())
                        .filter(m -> m.endpoint().equals(endpoint) || endpoint.equals(HeldBranches.holderOf(m)))
                        .ifPresent(m -> add(m, message));
            }
        }
    }

    @Override
    public void replied(Message message, Reply reply) {
        if (message instanceof Message.Prepare prepare
                && reply instanceof Reply.StateReported reported
                && reported.state() == BranchState.PREPARED) {
            mailbox.post(new Notification.Callback(table, () -> onHolderPrepared(prepare)));
        } else {
            mailbox.post(new Notification.Replied(table, message, reply));
        }
    }

    @Override
    public void failed(Message message, String error) {
        mailbox.post(new Notification.Failed(table, message, error));
    }

    @Override
    public void laneFree(String endpoint) {
        mailbox.post(new Notification.CapacityAvailable(table, endpoint));
    }
}
