package io.assent.participant.internal.xa.branch;

import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.ReplyBatch;

/**
 * Handles the messages that coordinators send to this service.
 *
 * <p>The bean may be decorated. Code around {@link #answer} runs before a message is processed and before its reply is
 * sent.
 */
@FunctionalInterface
public interface ParticipantMessages {

    /**
     * Processes the messages concurrently.
     *
     * @return the replies that were ready in time, in any order. The sender retries a message that gets no reply
     */
    ReplyBatch answer(MessageBatch batch);
}
