package io.assent.protocol.simulation;

import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.participant.Refusal;
import io.assent.protocol.participant.Work;
import org.jspecify.annotations.Nullable;

/**
 * A simulated business call.
 *
 * @param token the token of the called participant's branch, if the caller sends it
 * @param effect the change to make, or null for a read
 * @param units the number of units of work; 0 if the call does not use the branch
 * @param prepareNow whether the response should include a vote
 * @param timeout the longest time for which the branch may work
 * @param redirects whether the response is a redirect, which the HTTP client follows transparently
 * @param idempotent whether the service first checks if an earlier attempt has made the change
 */
record Call(
        TransactionId transaction,
        @Nullable String token,
        Database.@Nullable Effect effect,
        int units,
        boolean prepareNow,
        long timeout,
        boolean redirects,
        boolean idempotent) {

    /**
     * The response to a call.
     *
     * @param work the work in the branch header; null if the call was rejected or used no branch
     */
    record Response(
            boolean good,
            @Nullable Refusal refusal,
            @Nullable Work work,
            @Nullable Vote vote) {

        /** Returns the response after a gateway has dropped the branch header. */
        Response withoutHeader() {
            return new Response(good, refusal, null, null);
        }
    }

    /** Returns the retry of this call for a service that makes the change only once. */
    Call retried() {
        return new Call(transaction, token, effect, units, prepareNow, timeout, redirects, true);
    }

    /** Returns the call that an intermediary forwards. It requests no vote, because more calls may follow. */
    Call passedOn() {
        return new Call(transaction, null, effect, units, false, timeout, false, false);
    }

    /** Returns the call to a redirect's target. It keeps the headers, but may lose the body. */
    Call redirected(boolean sameParticipant, Database.@Nullable Effect again, int newUnits) {
        return new Call(transaction, sameParticipant ? token : null, again, newUnits, false, timeout, false, false);
    }
}
