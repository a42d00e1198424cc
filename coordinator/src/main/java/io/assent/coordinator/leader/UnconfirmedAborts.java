package io.assent.coordinator.leader;

import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.Acknowledgements;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.HeuristicOutcome;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.twophase.TwoPhaseCoordinator;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the aborted transactions that have left a leader's table although a branch has not acknowledged ABORT. Such a
 * branch may be prepared, and then keeps its locks. It is reported to operators, and is sent ABORT until it replies or
 * an operator resolves it. No outcome depends on this class. A new leader fills it from the
 * {@linkplain TransactionNote notes}.
 *
 * <p>At a limit, the oldest transactions are kept, because they were in progress when the participant vanished.
 *
 * <p>Only the event loop modifies it; any thread may look up a transaction or iterate over all of them.
 */
final class UnconfirmedAborts {

    static final int MAX_PER_ENDPOINT = 100;
    private static final int MAX_TRANSACTIONS = 1_000;
    private static final long RESEND_MILLIS = 10_000;
    private static final Logger LOG = LoggerFactory.getLogger(UnconfirmedAborts.class);

    private final Map<TransactionId, TransactionEntry> entries = new ConcurrentHashMap<>();
    private final Map<String, Integer> countByEndpoint = new HashMap<>();
    private final HeapAllowance heap = new HeapAllowance(HeapShare.UNCONFIRMED_ABORTS.bytes());
    private long nextResendAt;

    /** Adds an aborted transaction if it has unconfirmed branches and the limits allow it. */
    void add(TransactionEntry entry) {
        TransactionId id = entry.role().id();
        List<Member> members = unconfirmed(entry);
        boolean wanted =
                members.stream().anyMatch(m -> countByEndpoint.getOrDefault(m.endpoint(), 0) < MAX_PER_ENDPOINT);
        if (!wanted
                || entries.size() >= MAX_TRANSACTIONS
                || heap.isUsedUp()
                || entries.putIfAbsent(id, entry) != null) {
            return;
        }
        heap.add(TransactionSize.of(entry));
        for (Member member : members) {
            countByEndpoint.merge(member.endpoint(), 1, Integer::sum);
            LOG.warn(
                    "A branch has not confirmed its rollback and may hold locks: transaction={} branch={} endpoint={}",
                    id,
                    member.participant(),
                    member.endpoint());
        }
    }

    /**
     * Returns the role of an earlier leader's aborted transaction. It only holds the branches, and so fits any protocol.
     *
     * @param open the transaction's replicated state if it has an unresolved heuristic outcome, otherwise null
     */
    static CoordinatorRole roleOf(TransactionNote note, @Nullable OpenTransaction open, Origin origin) {
        TransactionNote.Abort abort = Objects.requireNonNull(note.abort());
        List<HeuristicOutcome> heuristics = open == null ? List.of() : open.heuristics();
        List<Member> members = abort.branches().stream()
                .map(branch -> Member.of(branch.participant(), Objects.requireNonNullElse(branch.endpoint(), ""))
                        .withFallback(branch.fallbackEndpoint())
                        .withVote(branch.vote()))
                .toList();
        List<String> ended = Stream.concat(
                        abort.branches().stream()
                                .filter(branch -> !branch.awaitsRollback())
                                .map(Transaction.Branch::participant),
                        heuristics.stream().map(HeuristicOutcome::participant))
                .toList();
        return TwoPhaseCoordinator.aborted(
                origin, members, abort.reason(), new Acknowledgements(ended, heuristics, heuristics.size()));
    }

    private static List<Member> unconfirmed(TransactionEntry entry) {
        CoordinatorRole role = entry.role();
        return role.members().stream()
                .filter(m -> m.vote() != Vote.NO
                        && m.vote() != Vote.READ_ONLY
                        && !m.endpoint().isEmpty())
                .filter(m -> !role.progress().acknowledged().contains(m.participant()))
                .filter(m -> !entry.deliveryStatus(m.participant()).rolledBack())
                .toList();
    }

    @Nullable
    TransactionEntry get(TransactionId id) {
        return entries.get(id);
    }

    Collection<TransactionEntry> entries() {
        return entries.values();
    }

    /** Offers the ABORT messages again, because delivery drops them after a while. */
    void resendIfDue(Outbox outbox, long now) {
        if (now < nextResendAt) {
            return;
        }
        nextResendAt = now + RESEND_MILLIS;
        for (TransactionEntry entry : entries.values()) {
            CoordinatorRole role = entry.role();
            unconfirmed(entry)
                    .forEach(m -> outbox.add(
                            role,
                            new Message.Abort(
                                    role.id(), m.participant(), role.origin().term())));
        }
    }

    /** Processes a reply for a transaction that is no longer in the table, and returns its entry if that has changed. */
    @Nullable
    TransactionEntry onReply(Message message, Reply reply, long now) {
        TransactionEntry entry = entries.get(message.transaction());
        // A heuristic outcome is no confirmation. ContradictionRecorder ends the wait when it logs the outcome.
        if (entry == null
                || !(message instanceof Message.Abort)
                || reply instanceof Reply.Heuristic
                || !message.acceptsReply(reply)
                || !confirm(entry, message.branch())) {
            return null;
        }
        entry.recordAttempt(message.branch(), null);
        entry.timeline().add(now, Timeline.Type.ACKNOWLEDGED, message.branch(), null);
        return entry;
    }

    /** Records that a branch of an aborted transaction has rolled back. Returns false if it was not unconfirmed. */
    boolean confirm(TransactionEntry entry, String participant) {
        List<Member> members = unconfirmed(entry);
        Member member =
                entry.role().member(participant).filter(members::contains).orElse(null);
        if (member == null) {
            return false;
        }
        entry.markRolledBack(participant);
        if (!entries.containsKey(entry.role().id())) {
            return true;
        }
        countByEndpoint.computeIfPresent(member.endpoint(), (endpoint, count) -> count == 1 ? null : count - 1);
        if (members.size() == 1) {
            entries.remove(entry.role().id());
            heap.remove(TransactionSize.of(entry));
        }
        return true;
    }
}
