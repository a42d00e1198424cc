package io.assent.participant.internal.http.coordinator;

import io.assent.protocol.TransactionId;
import io.assent.protocol.api.AbortRequest;
import io.assent.protocol.api.BatchRequest.Item;
import io.assent.protocol.api.BatchRequest.LocalBranch;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.CommitRequest;

/** Creates the items that {@link BatchSender} sends, each of which sets only the fields of its operation. */
final class BatchItems {

    private BatchItems() {}

    static Item begin(BeginRequest request) {
        return new Item(null, null, request, null, null);
    }

    static Item begin(BeginRequest request, String key) {
        return new Item(null, key, request, null, null);
    }

    static Item commit(TransactionId transaction, CommitRequest request) {
        return new Item(transaction.toString(), null, null, request, null);
    }

    static Item abort(TransactionId transaction, AbortRequest request) {
        return new Item(transaction.toString(), null, null, null, request);
    }

    /** Returns a copy of a commit request that offers to commit the participant's branch inline. */
    static Item withInlineCommit(Item commit, String participant) {
        LocalBranch local = new LocalBranch(participant, /* acknowledgesLater= */ true);
        return new Item(commit.transaction(), null, null, commit.commit(), null, local);
    }
}
