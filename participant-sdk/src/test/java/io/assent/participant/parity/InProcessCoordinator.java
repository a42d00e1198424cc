package io.assent.participant.parity;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.internal.xa.branch.ParticipantMessages;
import io.assent.protocol.AbortReason;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ActionReport;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.KeysView;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.api.VictimsView;
import io.assent.protocol.api.WaitReport;
import io.assent.protocol.deadlock.ObservedWait;
import io.assent.protocol.deadlock.WaitTable;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.MessageForm;
import io.assent.protocol.message.ReplyForm;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;

/**
 * A minimal two-phase coordinator for the participants of one application. It delivers its messages before a request
 * returns.
 */
public class InProcessCoordinator implements CoordinatorClient {

    private static final long TERM = 3;
    private static final AtomicInteger SEQUENCE = new AtomicInteger();
    private static final IncarnationKey KEY = new IncarnationKey(new byte[IncarnationKey.LENGTH]);

    /** Shared, so that it sees the waits of several instances. */
    private static final WaitTable WAITS = new WaitTable();

    private final List<KeysView.Key> keys = new CopyOnWriteArrayList<>();
    private final AtomicInteger reports = new AtomicInteger();
    private final ObjectProvider<ParticipantMessages> participant;
    private final Map<String, Outcome> outcomes = new ConcurrentHashMap<>();

    InProcessCoordinator(ObjectProvider<ParticipantMessages> participant) {
        this.participant = participant;
    }

    public static TransactionId issue() {
        return TransactionId.issue(
                new TransactionId.Birth(0, 900, TERM, SEQUENCE.incrementAndGet()), Protocol.TWO_PHASE, 5, KEY);
    }

    @Override
    public List<URI> coordinators() {
        return List.of(URI.create("http://127.0.0.1:1"));
    }

    @Override
    public TransactionId begin(BeginRequest request, Deadline until) {
        return issue();
    }

    @Override
    public List<URI> nodes() {
        return coordinators();
    }

    @Override
    public KeyedBegin begin(BeginRequest request, String key, Deadline until) {
        throw new UnsupportedOperationException("This coordinator keeps no idempotency keys");
    }

    @Override
    public Outcome abortAsVictim(
            TransactionId transaction, @Nullable String message, List<Member> branches, Deadline until) {
        return abort(transaction, message, branches, until);
    }

    @Override
    public void reportActions(ActionReport report, Deadline until) {}

    @Override
    public BranchView enlist(TransactionId transaction, Member branch, Deadline until) {
        return new BranchView(branch.participant(), branch.endpoint(), null, "WORKING", null, 0, null);
    }

    @Override
    public TransactionView commit(TransactionId transaction, List<Member> branches, Deadline until) {
        if (outcomes.get(transaction.toString()) == Outcome.ABORTED) {
            throw new TransactionAbortedException(transaction, new AbortReason(AbortReason.Code.INITIATOR, null, null));
        }
        List<Member> prepared = new ArrayList<>();
        for (Member member : branches) {
            if (member.vote() == null && member.onePhase() && branches.size() == 1) {
                ReplyForm reply = send(new Message.CommitOnePhase(
                        transaction, member.participant(), TERM, member.token(), member.calls()));
                requireOrAbort("COMMITTED".equals(reply.outcome()), transaction, member, branches, reply.reason());
            } else if (member.vote() == null) {
                ReplyForm reply = send(new Message.Prepare(
                        transaction, member.participant(), TERM, branches, 60_000, member.token(), member.calls()));
                requireOrAbort(!"NO".equals(reply.vote()), transaction, member, branches, reply.reason());
                if ("YES".equals(reply.vote())) {
                    prepared.add(member);
                }
            } else {
                requireOrAbort(member.vote() != Vote.NO, transaction, member, branches, null);
                if (member.vote() == Vote.YES) {
                    prepared.add(member);
                }
            }
        }
        outcomes.put(transaction.toString(), Outcome.COMMITTED);
        // A COMMIT without a reply is not repeated. The participant then has to look the outcome up.
        prepared.forEach(member -> deliver(new Message.Commit(transaction, member.participant(), TERM, prepared)));
        return get(transaction, until);
    }

    private void requireOrAbort(
            boolean good, TransactionId transaction, Member member, List<Member> branches, @Nullable String reason) {
        if (!good) {
            abort(transaction, reason, branches, Deadline.in(Duration.ZERO));
            throw new TransactionAbortedException(
                    transaction, new AbortReason(AbortReason.Code.VOTE_NO, member.participant(), reason));
        }
    }

    @Override
    public Outcome abort(TransactionId transaction, @Nullable String message, Deadline until) {
        return abort(transaction, message, List.of(), until);
    }

    @Override
    public Outcome abort(TransactionId transaction, @Nullable String message, List<Member> branches, Deadline until) {
        outcomes.putIfAbsent(transaction.toString(), Outcome.ABORTED);
        branches.forEach(member -> deliver(new Message.Abort(transaction, member.participant(), TERM)));
        return outcomes.get(transaction.toString());
    }

    private ReplyForm send(Message message) {
        return deliver(message).getFirst();
    }

    private List<ReplyForm> deliver(Message message) {
        MessageBatch batch = new MessageBatch(List.of(MessageForm.of(message, 0)), List.of());
        return participant.stream()
                .flatMap(each -> each.answer(batch).replies().stream())
                .toList();
    }

    @Override
    public TransactionView get(TransactionId transaction, Deadline until) {
        String outcome = Objects.toString(outcomes.get(transaction.toString()), null);
        return new TransactionView(
                transaction.toString(),
                "TWO_PHASE",
                outcome == null ? "ACTIVE" : outcome,
                outcome,
                null,
                List.of(),
                null,
                null,
                null,
                null,
                List.of(),
                0,
                TERM,
                null,
                null,
                null);
    }

    @Override
    public LookupAnswer lookup(List<LookupRequest.Item> branches, Deadline until) {
        return new LookupAnswer(
                branches.stream()
                        .map(item -> new LookupAnswer.Item(
                                item.transaction(),
                                item.branch(),
                                Objects.toString(outcomes.get(item.transaction()), "PENDING")))
                        .toList(),
                List.of());
    }

    @Override
    public ClusterView cluster(Deadline until) {
        return new ClusterView(
                List.of(),
                List.of(new ClusterView.Group(0, issue().incarnationText(), null, TERM, List.of())),
                "accept");
    }

    /** Returns the number of wait reports that the application has sent. */
    public int reports() {
        return reports.get();
    }

    @Override
    public VictimsView reportWaits(WaitReport report, Deadline until) {
        reports.incrementAndGet();
        List<ObservedWait> branches = report.branches().stream()
                .map(entry -> new ObservedWait(
                        TransactionId.parse(entry.transaction()),
                        entry.session(),
                        entry.ageMillis(),
                        entry.waitsFor() == null ? null : ObservedWait.Resource.valueOf(entry.waitsFor()),
                        entry.blockingTransactions().stream()
                                .map(TransactionId::parse)
                                .toList(),
                        entry.blockingSessions()))
                .toList();
        synchronized (WAITS) {
            return new VictimsView(WAITS
                    .report(report.participant(), report.instance(), branches, System.nanoTime() / 1_000_000)
                    .orElseThrow()
                    .toAbort()
                    .stream()
                    .map(deadlock -> new VictimsView.Victim(deadlock.victim().toString(), deadlock.describe()))
                    .toList());
        }
    }

    /** Adds a key with which services verify a coordinator's signature. */
    public void publish(KeysView.Key key) {
        keys.add(key);
    }

    @Override
    public KeysView keys(Deadline until) {
        return new KeysView(List.copyOf(keys), List.of());
    }
}
