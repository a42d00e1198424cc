package io.assent.coordinator.routing;

import java.util.Locale;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties for participant votes.
 *
 * @param handedOver Whether to accept votes that the initiator passes on for participants. With IGNORE, the coordinator
 *     sends PREPARE to every participant, so that an initiator cannot forge a vote.
 */
@ConfigurationProperties("assent.votes")
public record VoteProperties(@DefaultValue("accept") HandedOver handedOver) {

    /** How to treat a handed-over vote. A NO vote is always accepted, because it can only cause an abort. */
    public enum HandedOver {
        /** Accept the vote. Applies only to TWO_PHASE. */
        ACCEPT,
        /** Ignore the vote and send PREPARE. */
        IGNORE;

        /** Returns the name used in {@code GET /v1/cluster}. */
        String wireName() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
