package io.assent.protocol.coordinator;

import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of a transaction that do not change while one leader manages it.
 *
 * @param id the transaction id
 * @param term this leader's term: the birth term, or a later term if the transaction was adopted
 * @param intent when the transaction is first written to the log
 * @param createdAt the begin time in epoch milliseconds, or 0 if unknown
 * @param deadline the deadline in epoch milliseconds
 * @param key the idempotency key of the begin request, or null
 * @param digest the digest of the begin request's body, or null if there is no key
 */
public record Origin(
        TransactionId id,
        long term,
        IntentLog intent,
        long createdAt,
        long deadline,
        @Nullable String key,
        @Nullable String digest) {

    /** Creates the transaction's intent record. Pass null for {@code frozen} while members can still be added. */
    public LogRecord.Enrolled enrolled(@Nullable List<Member> frozen) {
        return new LogRecord.Enrolled(id, frozen, createdAt, deadline, key, digest);
    }

    /** Creates the record of the branches that have enlisted themselves. A later leader collects their votes (L3). */
    public LogRecord.Enlisted enlisted(List<Member> members) {
        List<Member> branches = members.stream()
                .filter(Member::enlistedItself)
                .map(m -> m.withVote(null))
                .toList();
        return new LogRecord.Enlisted(id, branches, createdAt, deadline);
    }
}
