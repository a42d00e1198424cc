package io.assent.protocol.participant;

import org.jspecify.annotations.Nullable;

/**
 * Describes the work done in a live branch. Rule L8 compares it with the initiator's view, to ensure that the branch
 * that commits is the one that did the work.
 *
 * @param token the random identifier of this live branch, or null if the resource cannot lose work in a restart
 * @param calls the number of business calls that have started in the branch
 * @param writing whether the branch row (F2) was inserted, which makes a commit provable
 * @param running whether a unit of work is currently running
 */
public record Work(@Nullable String token, int calls, boolean writing, boolean running) {

    /** Returns whether a message with the given token and call count refers to exactly this work (rule L8). */
    boolean matches(@Nullable String otherToken, @Nullable Integer otherCalls) {
        if (token == null) {
            return otherToken == null && (otherCalls == null || otherCalls == calls);
        }
        return token.equals(otherToken) && otherCalls != null && otherCalls == calls;
    }

    Work withUnitStarted(boolean newCall, boolean nowWriting) {
        return new Work(token, newCall ? calls + 1 : calls, writing || nowWriting, true);
    }

    Work withUnitEnded() {
        return new Work(token, calls, writing, false);
    }
}
