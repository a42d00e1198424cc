package io.assent.participant.internal.http.coordinator;

import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.MessageForm;
import io.assent.protocol.message.Reply;
import io.assent.protocol.message.ReplyBatch;
import io.assent.protocol.message.ReplyForm;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the initiator commit one of its own branches without a request from the coordinator. In such an <i>inline
 * commit</i> (rule L11), the coordinator delivers COMMIT inside its response to the commit request. This class knows
 * the participants of this process, and passes that COMMIT to the handler that also processes the requests to the
 * participant's endpoint. This class is thread-safe.
 */
public final class LocalParticipants {

    private static final Logger LOG = LoggerFactory.getLogger(LocalParticipants.class);

    private final Map<String, Participant> byId = new ConcurrentHashMap<>();

    /**
     * A registered participant.
     *
     * @param lastHorizons the last horizon that an inline commit has passed to the participant, by group. A horizon is
     *     the ID up to which all transactions of a group have expired
     */
    private record Participant(
            Predicate<String> hasEndpoint,
            Function<MessageBatch, ReplyBatch> handler,
            Map<Integer, String> lastHorizons) {

        /**
         * Remembers the horizon, and returns it only if it has changed. The participant verifies a horizon by a lookup
         * at the coordinators, so it should not receive the same one with every commit.
         */
        List<String> horizonIfNew(int group, @Nullable String horizon) {
            if (horizon == null) {
                return List.of();
            }
            String previous = lastHorizons.put(group, horizon);
            return horizon.equals(previous) ? List.of() : List.of(horizon);
        }
    }

    /** The COMMIT of one local branch inside the commit response. Confined to the requesting thread. */
    static final class InlineCommit {
        private final Participant participant;
        private final Message.Commit message;
        private boolean acknowledged;

        private InlineCommit(Participant participant, Message.Commit message) {
            this.participant = participant;
            this.message = message;
        }

        String participant() {
            return message.branch();
        }

        boolean isAcknowledged() {
            return acknowledged;
        }

        /** Processes COMMIT, and returns whether the participant has acknowledged it. */
        boolean commit(@Nullable String horizon) {
            TransactionId transaction = message.transaction();
            List<String> horizons = participant.horizonIfNew(transaction.group(), horizon);
            try {
                List<ReplyForm> replies = participant
                        .handler()
                        .apply(new MessageBatch(List.of(MessageForm.of(message, /* now= */ 0)), horizons))
                        .replies();
                acknowledged = replies != null
                        && replies.contains(ReplyForm.of(new Reply.Acknowledged(transaction, participant())));
                return acknowledged;
            } catch (RuntimeException e) {
                LOG.warn(
                        "Failed to commit the service's own branch. The coordinator will send COMMIT: transaction={}",
                        transaction,
                        e);
                return false;
            }
        }
    }

    /**
     * Registers a participant.
     *
     * @param hasEndpoint tests whether a URL is the participant's endpoint in this instance
     * @param handler processes the messages to that endpoint
     */
    public void add(String id, Predicate<String> hasEndpoint, Function<MessageBatch, ReplyBatch> handler) {
        byId.put(id, new Participant(hasEndpoint, handler, new ConcurrentHashMap<>()));
    }

    /**
     * Returns the inline commit for the first branch of this process that has not voted READ_ONLY. Further branches of
     * this process receive COMMIT from the coordinator as usual, so that all branches commit in parallel.
     */
    Optional<InlineCommit> find(TransactionId transaction, List<Member> members) {
        for (Member member : members) {
            Participant own = byId.get(member.participant());
            if (own != null
                    && member.vote() != Vote.READ_ONLY
                    && own.hasEndpoint().test(member.endpoint())) {
                return Optional.of(new InlineCommit(
                        own, new Message.Commit(transaction, member.participant(), transaction.birthTerm(), members)));
            }
        }
        return Optional.empty();
    }
}
