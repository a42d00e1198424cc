package io.assent.participant.internal.propagation;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.state.BranchField;
import io.assent.participant.internal.state.ContextState;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.Headers;
import io.assent.protocol.wire.HeaderValues;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.springframework.transaction.TransactionTimedOutException;

/** Writes the headers with which a {@link TransactionCall} carries its transaction to the called service. */
final class TransactionHeaders {

    private final Propagator propagator;
    private final TransactionContext context;
    private final ContextState state;
    private final String host;

    TransactionHeaders(Propagator propagator, TransactionContext context, String host) {
        this.propagator = propagator;
        this.context = context;
        this.state = ContextState.of(context);
        this.host = host;
    }

    /**
     * Describes the transaction and its known branches. This begins the transaction if necessary.
     *
     * @throws TransactionTimedOutException if the transaction has timed out. The request must then not be sent
     */
    void describeTransaction(CallHeaders.Writable headers) {
        TransactionId transaction = context.idIfBegun().orElseGet(context::id);
        Duration left = context.timeLeft().truncatedTo(ChronoUnit.MILLIS);
        if (left.isZero()) {
            state.setRollbackOnly(new AbortReason(
                    AbortReason.Code.TIMEOUT,
                    null,
                    "the transaction timed out before a call to " + host + " was sent"));
            throw new TransactionTimedOutException(
                    "Transaction " + transaction + " has timed out. The call to " + host + " was not sent.");
        }
        headers.set(Headers.TRANSACTION, transaction.toString());
        headers.set(Headers.PROTOCOL, context.protocol().name());
        headers.set(Headers.COORDINATOR, propagator.coordinators());
        headers.set(Headers.TIMEOUT, left.toString());
        boolean mayVoteInResponse = context.protocol().allowsShortcuts() && propagator.acceptsVotes();
        if (!mayVoteInResponse) {
            headers.remove(Headers.PREPARE); // The application may have set it, with LastCall, to ask for that vote.
        }
        headers.set(Headers.RESEND, HeaderValues.TRUE); // Lets an instance that is shutting down ask for a resend.
        setOrRemove(headers, Headers.BRANCHES, knownBranches());
        setOrRemove(headers, Headers.WAITING, BranchField.writeParticipants(state.waiting()));
    }

    /**
     * Lists all known branches, because the called service may pass the transaction on to any of their services. If
     * that list is too long, {@link BranchField#writeLive} returns the empty string, and only the called host's
     * branches are listed.
     */
    private String knownBranches() {
        String all = BranchField.writeLive(state.live());
        return all.isEmpty() ? BranchField.writeLive(state.liveAt(host)) : all;
    }

    /**
     * Says what the caller expects of the response.
     *
     * @param required whether the transaction cannot commit without the response. The called service may then enlist
     *     its branch while it works, instead of afterwards
     */
    void describeExpectations(CallHeaders.Writable headers, boolean required) {
        // The presence of this header asks for Assent-Branch, with an end marker, in every response.
        headers.set(Headers.PATH, "unproven");
        setOrRemove(headers, Headers.REQUIRED, required ? HeaderValues.TRUE : "");
    }

    private static void setOrRemove(CallHeaders.Writable headers, String name, String value) {
        if (value.isEmpty()) {
            headers.remove(name);
        } else {
            headers.set(name, value);
        }
    }
}
