package io.assent.protocol.message;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The JSON body of a request to a participant's endpoint.
 *
 * @param messages up to 256 messages, which may belong to different transactions
 * @param horizons the upper bounds of forgotten transaction ids, one for each incarnation that the sender reports on,
 *     or null
 */
public record MessageBatch(
        @Nullable List<MessageForm> messages, @Nullable List<String> horizons) {

    /** Skips {@code null} messages. */
    public MessageBatch {
        messages = JsonArrays.withoutNulls(messages);
    }
}
