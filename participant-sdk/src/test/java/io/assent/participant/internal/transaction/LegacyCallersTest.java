package io.assent.participant.internal.transaction;

import static io.assent.participant.internal.http.StubCoordinator.TRANSACTION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.MessageForm;
import io.assent.protocol.message.Reply;
import io.assent.protocol.message.ReplyBatch;
import io.assent.protocol.message.ReplyForm;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the replies to the transactions with which a caller of release 0.0.6 revokes a proof. */
class LegacyCallersTest {

    private static MessageForm prepare(String token) {
        return MessageForm.of(new Message.Prepare(TRANSACTION, "depot", 1, List.of(), 10_000, token, 1), 0);
    }

    @Test
    void confirmsARevocationAndPassesOnTheOtherMessagesAndTheHorizons() {
        MessageForm ordinary = prepare("k3");
        MessageBatch batch = new MessageBatch(List.of(prepare("revoke:k2x9:730418265:11"), ordinary), List.of("h"));

        ReplyBatch replies = LegacyCallers.answer(batch, rest -> {
            assertThat(rest).isEqualTo(new MessageBatch(List.of(ordinary), List.of("h")));
            return new ReplyBatch(List.of(ReplyForm.of(new Reply.Expired(TRANSACTION, "depot"))));
        });

        assertThat(replies.replies())
                .extracting(ReplyForm::type, ReplyForm::vote)
                .containsExactly(tuple("VOTE", "READ_ONLY"), tuple("EXPIRED", null));
    }
}
