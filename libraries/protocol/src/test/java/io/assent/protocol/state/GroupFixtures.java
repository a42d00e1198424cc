package io.assent.protocol.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Provides log record factories and assertions for the tests of the replicated state. */
final class GroupFixtures {

    static final List<SlotRange> ALL_SLOTS = List.of(new SlotRange(0, SlotRange.SLOTS - 1));

    /** A member that voted YES, like {@link #B}. */
    static final Member A = member("a", Vote.YES);

    static final Member B = member("b", Vote.YES);
    static final Member READER = member("reader", Vote.READ_ONLY);

    private GroupFixtures() {}

    static Member member(String participant, @Nullable Vote vote) {
        return Member.of(participant, "http://" + participant).withVote(vote);
    }

    /** Returns the state of an initialized group without transactions. */
    static GroupState founded() {
        GroupState state = new GroupState(TestIds.GROUP);
        assertThat(state.apply(founding(TestIds.INCARNATION, 0), 1)).isEqualTo(ApplyResult.Known.APPLIED);
        return state;
    }

    /** Like {@link #founded}, at the latest cluster version. */
    static GroupState upgraded() {
        GroupState state = founded();
        state.apply(new LogRecord.Version(ClusterVersion.LATEST), 1);
        return state;
    }

    static LogRecord.Founded founding(long incarnation, long replaces) {
        return new LogRecord.Founded(incarnation, TestIds.KEY, replaces, ALL_SLOTS);
    }

    static LogRecord.Founded founding(List<SlotRange> slots) {
        return new LogRecord.Founded(TestIds.INCARNATION, new IncarnationKey(new byte[32]), 0, slots);
    }

    static LogRecord.Enrolled enroll(TransactionId id, Member... members) {
        return new LogRecord.Enrolled(id, List.of(members), 1_000, 2_000, null, null);
    }

    static LogRecord.Enrolled enrollWithoutMembers(TransactionId id) {
        return new LogRecord.Enrolled(id, null, 1_000, 2_000, null, null);
    }

    static LogRecord.Enrolled enrollWithKey(String key, String digest, TransactionId id) {
        return new LogRecord.Enrolled(id, null, 1_000, 2_000, key, digest);
    }

    static LogRecord.Enlisted enlist(TransactionId id, Member... members) {
        return new LogRecord.Enlisted(id, List.of(members), 1_000, 2_000);
    }

    /** Returns a branch that has enlisted itself. */
    static Member selfEnlisted(String participant, @Nullable String token) {
        return member(participant, null).withWork(token, 0);
    }

    static LogRecord.Decided decide(TransactionId id, Member... members) {
        return new LogRecord.Decided(id, List.of(members), 3_000);
    }

    static LogRecord.Aborted abort(TransactionId id) {
        return new LogRecord.Aborted(id);
    }

    static LogRecord.Adopted adopt(TransactionId id) {
        return new LogRecord.Adopted(id);
    }

    static LogRecord.OnePhase onePhase(TransactionId id) {
        return new LogRecord.OnePhase(id, member("a", null), 1_000, 2_000);
    }

    static LogRecord.OnePhaseResult onePhaseResult(TransactionId id, Outcome outcome) {
        return new LogRecord.OnePhaseResult(id, outcome, 3_000);
    }

    static LogRecord.Acknowledged acknowledged(TransactionId id, String... participants) {
        return new LogRecord.Acknowledged(id, List.of(participants));
    }

    static LogRecord.HeuristicReported heuristic(TransactionId id, String participant) {
        return new LogRecord.HeuristicReported(id, participant, HeuristicKind.HAZARD);
    }

    static LogRecord.HeuristicResolved resolved(TransactionId id, String participant) {
        return new LogRecord.HeuristicResolved(id, participant, "olga");
    }

    /** Returns a record that lists the acceptors n1, n2 and so on, with the given storage incarnations. */
    static LogRecord.Acceptors acceptors(long... incarnations) {
        List<AcceptorList.Entry> entries = new ArrayList<>();
        for (long incarnation : incarnations) {
            String replica = "n" + (entries.size() + 1);
            entries.add(new AcceptorList.Entry(new AcceptorId(replica, incarnation), "http://" + replica));
        }
        return new LogRecord.Acceptors(new AcceptorList(entries));
    }

    static LogRecord.Forgotten forget(long term, long sequence) {
        return new LogRecord.Forgotten(
                new Horizon(term, sequence), new BirthMark(4_000, new Horizon(term, sequence + 1_000)));
    }

    /** Asserts that the transaction has finished with the given outcome and members. */
    static void assertFinished(GroupState state, TransactionId id, Outcome outcome, MemberVote... members) {
        assertThat(state.read(id)).isEqualTo(new TransactionStatus.Finished(outcome, List.of(members)));
    }

    /** Asserts that the transaction is open, and returns it. */
    static OpenTransaction open(GroupState state, TransactionId id) {
        assertThat(state.read(id)).isInstanceOf(TransactionStatus.Open.class);
        return ((TransactionStatus.Open) state.read(id)).transaction();
    }

    static byte[] snapshot(GroupState state) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            GroupStateCodec.write(state, new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    static GroupState restored(byte[] snapshot) {
        try {
            return GroupStateCodec.read(new DataInputStream(new ByteArrayInputStream(snapshot)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
