package io.assent.protocol.api;

import org.jspecify.annotations.Nullable;

/**
 * An event in the timeline of a transaction.
 *
 * @param at the time at which the leader observed the event
 * @param node the id of the node that was the transaction's leader at that time
 * @param type BEGUN, ENLISTED, COMMIT_ASKED, PREPARE_SENT, VOTED, DECIDED, PRE_COMMITTED, ACKNOWLEDGED, ABORTED,
 *     ADOPTED, RETRIED, HEURISTIC or RESOLVED; later versions may add values
 * @param branch the affected participant; absent if the event is not specific to one branch
 * @param detail additional information, such as a vote, an abort reason, an error or an operator's comment; absent if
 *     there is none
 */
public record EventView(
        String at,
        String node,
        String type,
        @Nullable String branch,
        @Nullable String detail) {}
