package io.assent.participant.internal.transaction;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.MalformedBranchFieldException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallRequest;
import io.assent.participant.internal.call.CredentialDigests;
import io.assent.participant.internal.call.Problem;
import io.assent.participant.internal.call.ServedCall;
import io.assent.participant.internal.context.IncomingCall;
import io.assent.participant.internal.initiator.TransactionSettings;
import io.assent.participant.internal.state.BranchField;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.participant.internal.state.ReceivedCall;
import io.assent.protocol.MalformedTransactionIdException;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.wire.HeaderValues;
import java.io.IOException;
import java.net.URI;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Admits or rejects the calls that have the header {@code Assent-Transaction}. This class is thread-safe. */
public final class TransactionReceiver implements AutoCloseable {

    /** Rejects a call in a transaction while the SDK is disabled, because its work would commit immediately. */
    public static final Problem DISABLED = new Problem(
            ProblemType.NOT_READY,
            "This service cannot take part in a distributed transaction, because assent.enabled is false."
                    + " Remove the property and restart the service.",
            null);

    private final CoordinatorClient coordinators;
    private final Duration defaultTimeout;
    private final Supplier<LocalBranches> local;
    private final @Nullable URI fallback;
    private final ExecutorService enlistmentThreads = Enlistment.newExecutor();

    /**
     * Creates the receiver.
     *
     * @param defaultTimeout the timeout for calls that specify none
     * @param local supplies the service's own branches, in which a call may work
     * @param fallback the URL at which callers can reach other instances while this one shuts down, or null. Only its
     *     origin is used
     */
    public TransactionReceiver(
            CoordinatorClient coordinators,
            Duration defaultTimeout,
            Supplier<LocalBranches> local,
            @Nullable URI fallback) {
        this.coordinators = coordinators;
        this.defaultTimeout = defaultTimeout;
        this.local = local;
        this.fallback = fallback == null ? null : URI.create(CallRequest.originOf(fallback));
    }

    /** Returns whether a call with these headers belongs to a transaction. */
    public static boolean isInTransaction(CallHeaders headers) {
        return headers.has(Headers.TRANSACTION);
    }

    /**
     * Admits a call {@linkplain #isInTransaction in a transaction}, or responds with a problem.
     *
     * @return null if the call has been rejected, so that its handler must not run
     */
    public @Nullable ReceivedTransaction receive(ServedCall call) throws IOException {
        Problem problem;
        try {
            return admit(call, ContextState.received(read(call.headers())));
        } catch (MalformedTransactionIdException e) {
            problem = new Problem(ProblemType.MALFORMED_ID, Headers.TRANSACTION + ": " + e.getMessage(), null);
        } catch (MalformedBranchFieldException e) {
            String detail = Headers.BRANCHES + " or " + Headers.WAITING + ": " + e.getMessage();
            problem = new Problem(ProblemType.INVALID_REQUEST, detail, null);
        } catch (DateTimeException e) {
            problem = new Problem(ProblemType.INVALID_REQUEST, e.getMessage(), null);
        } catch (BranchRefusedException e) {
            problem = Problem.of(e);
        }
        call.reject(problem);
        return null;
    }

    /**
     * Admits the call, unless another instance holds its branch. If this instance is shutting down and has no branch of
     * the transaction, it also rejects the call, but only if the caller has said that it can send it again.
     */
    private @Nullable ReceivedTransaction admit(ServedCall call, TransactionContext context) throws IOException {
        IncomingCall incoming = ContextState.of(context).incoming();
        if (call.headers().isTrue(Headers.OPTIONAL)) {
            incoming.markOptional();
        }
        if (!call.mayWrite()) {
            incoming.markQuery();
        }
        LocalBranches branches = local.get();
        Optional<LocalBranches.Scope> accepted = branches.acceptCall(context);
        boolean shuttingDown = accepted.isEmpty();
        if (shuttingDown && call.headers().has(Headers.RESEND)) {
            askToResend(call, context);
            return null;
        }
        Enlistment enlistment = new Enlistment(coordinators, context, enlistmentThreads);
        // A branch can enlist as soon as it has changes only if the caller cannot commit without the response. Any
        // other
        // caller may stop waiting and commit without this call, which an enlisted branch would prevent.
        if (call.headers().isTrue(Headers.REQUIRED)) {
            incoming.markRequired(enlistment::start);
        }
        BranchReport report = new BranchReport(call, context, branches, enlistment);
        return new ReceivedTransaction(call, context, branches, report, accepted.orElse(() -> {}));
    }

    /**
     * Responds that nothing has been executed, so that the caller sends the call again. The response has digests of the
     * call's credentials, which prove that this instance has received them. An instance that the call has reached by a
     * redirect to another origin does not receive the credentials, and so cannot compute the digests.
     */
    private void askToResend(ServedCall call, TransactionContext context) throws IOException {
        String digests = String.join(" ", CredentialDigests.of(context.id(), call.headers()));
        call.setHeader(
                Headers.RESEND,
                digests.isEmpty() ? HeaderValues.TRUE : HeaderValues.TRUE + ";credentials=\"" + digests + "\"");
        String detail = "This instance is shutting down and has not executed the call. Send it to another instance.";
        call.reject(new Problem(ProblemType.NOT_READY, detail, context.id(), fallback));
    }

    private ReceivedCall read(CallHeaders headers) {
        TransactionId transaction =
                TransactionId.parse(headers.all(Headers.TRANSACTION).getFirst().trim());
        List<String> branches = headers.all(Headers.BRANCHES);
        List<String> waiting = headers.all(Headers.WAITING);
        return new ReceivedCall(
                transaction,
                transaction.protocol(),
                timeLeft(headers.first(Headers.TIMEOUT)),
                HeaderValues.PREPARE_NOW.equals(headers.first(Headers.PREPARE)),
                branches.isEmpty() ? List.of() : BranchField.readLive(branches),
                waiting.isEmpty() ? Set.of() : BranchField.readParticipants(waiting));
    }

    private Duration timeLeft(@Nullable String text) {
        if (text == null) {
            return defaultTimeout;
        }
        Duration left;
        try {
            left = Duration.parse(text.trim());
        } catch (DateTimeException e) {
            throw new DateTimeException(
                    Headers.TIMEOUT + " must be an ISO-8601 duration such as PT24.5S, but is " + text, e);
        }
        if (left.isNegative() || left.compareTo(TransactionSettings.LONGEST) > 0) {
            throw new DateTimeException(Headers.TIMEOUT + " must be between PT0S and PT24H, but is " + text);
        }
        return left;
    }

    @Override
    public void close() {
        enlistmentThreads.shutdown();
    }
}
