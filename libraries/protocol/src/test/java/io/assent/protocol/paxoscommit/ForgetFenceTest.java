package io.assent.protocol.paxoscommit;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.LeaderTable;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests when a leader retries a rejected seal, the request that closes a range of transactions to new votes. */
@Tag("Q6")
class ForgetFenceTest {

    private static final long TIMEOUT = 10_000;
    private static final Horizon TARGET = Horizon.endOf(1);
    private static final AcceptorList.Entry ACCEPTOR = new AcceptorList.Entry(new AcceptorId("n1", 1), "http://n1");

    private final GroupState state = new GroupState(TestIds.GROUP);
    private final List<AcceptorRequest.Seal> seals = new ArrayList<>();
    private final List<Consumer<@Nullable AcceptorReply>> replies = new ArrayList<>();
    private final ForgetFence fence =
            new ForgetFence(new EmptyTable(), () -> state, new OneAcceptor(), id -> false, (id, ballot) -> {}, TIMEOUT);

    ForgetFenceTest() {
        state.apply(new LogRecord.Founded(TestIds.INCARNATION, TestIds.KEY, 0, List.of()), 1);
        state.apply(new LogRecord.Acceptors(new AcceptorList(List.of(ACCEPTOR))), 1);
        fence.sealUpTo(TARGET, 0);
    }

    private void refuse(long promised) {
        replies.getLast().accept(new AcceptorReply.SealRefused(seals.getLast(), new Ballot(promised)));
    }

    @Test
    void retriesASealImmediatelyWhenAnAcceptorHasPromisedAHigherBallot() {
        refuse(40);

        fence.sealUpTo(TARGET, 1);
        fence.sealUpTo(TARGET, 2);

        assertThat(seals).map(seal -> seal.ballot().number()).containsExactly(1L, 41L);
        replies.getLast().accept(new AcceptorReply.Sealed(seals.getLast(), List.of()));
        fence.work(3);
        assertThat(fence.sealed()).isEqualTo(TARGET);
    }

    @Test
    void retriesOnlyAfterTheTimeoutWhenASealIsRejectedAgainDespiteAHigherBallot() {
        refuse(40);
        fence.sealUpTo(TARGET, 1);
        refuse(40); // A leader of a later term has sealed the range.

        fence.sealUpTo(TARGET, TIMEOUT);
        assertThat(seals).hasSize(2);

        fence.sealUpTo(TARGET, TIMEOUT + 1);
        assertThat(seals).hasSize(3);
    }

    private final class OneAcceptor implements ForgetFence.AcceptorAccess {
        private long round;

        @Override
        public AcceptorList.Entry own(AcceptorList acceptors) {
            return ACCEPTOR;
        }

        @Override
        public void send(AcceptorList.Entry to, AcceptorRequest request, Consumer<@Nullable AcceptorReply> callback) {
            if (request instanceof AcceptorRequest.TakeRounds take) {
                round = Math.max(round + 1, take.atLeast());
                callback.accept(new AcceptorReply.RoundsTaken(round, round));
            } else {
                seals.add((AcceptorRequest.Seal) request);
                replies.add(callback);
            }
        }
    }

    private static final class EmptyTable implements LeaderTable {
        @Override
        public long term() {
            return 2;
        }

        @Override
        public long issuedSequence() {
            return -1;
        }

        @Override
        public boolean contains(TransactionId id) {
            return false;
        }

        @Override
        public List<TransactionId> ids() {
            return List.of();
        }
    }
}
