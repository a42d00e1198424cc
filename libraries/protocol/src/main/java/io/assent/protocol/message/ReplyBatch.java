package io.assent.protocol.message;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The JSON body of a participant's response. It contains the replies that are ready, in any order. */
public record ReplyBatch(@Nullable List<ReplyForm> replies) {

    /** Skips {@code null} replies. */
    public ReplyBatch {
        replies = JsonArrays.withoutNulls(replies);
    }
}
