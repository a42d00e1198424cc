package io.assent.coordinator.search;

import io.assent.coordinator.leader.Situation;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.leader.Transaction.Branch;
import io.assent.coordinator.leader.Transaction.BranchState;
import io.assent.coordinator.leader.Transaction.State;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Creates sample transactions whose times are relative to {@link #NOW}. */
final class SampleTransactions {

    static final long NOW = 1_769_860_800_000L;
    static final String URL = "http://127.0.0.1:8091/assent/v1/branches";

    private static final IncarnationKey KEY = new IncarnationKey(new byte[IncarnationKey.LENGTH]);

    private SampleTransactions() {}

    static TransactionId id(long number) {
        return TransactionId.issue(new TransactionId.Birth(0, 1, 1, number), Protocol.TWO_PHASE, 1, KEY);
    }

    static Branch branch(String participant, @Nullable Vote vote, @Nullable String lastError) {
        BranchState state = vote == Vote.YES ? BranchState.PREPARED : BranchState.WORKING;
        return new Branch(participant, URL, null, state, vote, 7, lastError);
    }

    /** Returns a transaction that began a minute ago and has 30 seconds left until its deadline. */
    static Transaction transaction(State state, Branch... branches) {
        Outcome outcome = switch (state) {
            case COMMITTING, COMMITTED -> Outcome.COMMITTED;
            case ABORTING, ABORTED -> Outcome.ABORTED;
            case ACTIVE, PREPARING, PRE_COMMITTING -> null;
        };
        return new Transaction(
                id(1),
                state,
                outcome,
                null,
                List.of(),
                List.of(branches),
                new Transaction.Description("transfer", "shop", Map.of("order", "17", "shop", "a:b")),
                1,
                NOW - 60_000,
                NOW + 30_000,
                outcome == null ? 0 : NOW - 50_000,
                0);
    }

    /** Returns the situation of a transaction that has been waiting for the given time. */
    static Situation waiting(Transaction transaction, Situation.Waits waits, long millis) {
        return new Situation(transaction, waits, NOW - millis, List.of(), List.of());
    }
}
