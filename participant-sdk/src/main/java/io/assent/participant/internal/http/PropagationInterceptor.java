package io.assent.participant.internal.http;

import io.assent.participant.MalformedBranchFieldException;
import io.assent.participant.TransactionContext;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.Headers;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.springframework.core.Ordered;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.support.HttpRequestWrapper;
import org.springframework.transaction.TransactionTimedOutException;

/**
 * Carries the current transaction along with a call, and notes which branches its answer names. It is the last of the
 * interceptors, so that it sees every attempt of those above it; a call itself is never repeated, except once at the
 * instance that holds the branch when another one has refused it unexecuted.
 */
public final class PropagationInterceptor implements ClientHttpRequestInterceptor, Ordered {

    private static final String UNPROVEN = "unproven";

    private final String coordinators;
    private final BooleanSupplier votesAreTaken;
    private final ProvenPaths paths = new ProvenPaths();

    /**
     * An interceptor.
     *
     * @param coordinators base URLs that are told to the called services, as a hint
     * @param votesAreTaken whether the coordinators take handed-over votes; if not, none is asked for early
     */
    public PropagationInterceptor(List<URI> coordinators, BooleanSupplier votesAreTaken) {
        this.coordinators = coordinators.stream().map(URI::toString).collect(Collectors.joining(", "));
        this.votesAreTaken = votesAreTaken;
    }

    @Override
    public int getOrder() {
        return Ordered.LOWEST_PRECEDENCE;
    }

    @Override
    public ClientHttpResponse intercept(HttpRequest request, byte[] body, ClientHttpRequestExecution execution)
            throws IOException {
        TransactionContext context = TransactionContext.current();
        if (context == null) {
            return execution.execute(request, body);
        }
        String host = host(request.getURI());
        ClientHttpResponse response = attempt(context, host, request, body, execution);
        Optional<Conflict> conflict = look(context, host, response, request.getURI());
        URI instance = conflict.map(Conflict::there).orElse(null);
        if (instance == null) {
            return conflict.map(Conflict::response).orElse(response);
        }
        response.close();
        HttpRequest there = new AtInstance(request, instance);
        ClientHttpResponse second = attempt(context, host, there, body, execution);
        return look(context, host, second, there.getURI())
                .map(Conflict::response)
                .orElse(second);
    }

    /**
     * Looks into a refusal. When the branch that worked is gone, so is its work: whatever the application makes of the
     * answer, the transaction must not commit (rule L8).
     */
    private static Optional<Conflict> look(
            TransactionContext context, String host, ClientHttpResponse response, URI asked) throws IOException {
        Optional<Conflict> conflict = Conflict.read(response, asked);
        if (conflict.map(Conflict::lost).orElse(false)) {
            abort(
                    context,
                    AbortReason.Code.BRANCH_MISMATCH,
                    host + " has lost the branch in which earlier calls worked, and their work with it");
        }
        return conflict;
    }

    private ClientHttpResponse attempt(
            TransactionContext context,
            String host,
            HttpRequest request,
            byte[] body,
            ClientHttpRequestExecution execution)
            throws IOException {
        addHeaders(context, host, request.getHeaders());
        String path = CallPath.of(request);
        boolean proven = paths.contains(path);
        request.getHeaders().set(Headers.PATH, proven ? TransactionFilter.PROVEN : UNPROVEN);
        ClientHttpResponse response;
        try {
            response = execution.execute(request, body);
        } catch (IOException | RuntimeException e) {
            if (!context.repeatableCalls() && !Connecting.failed(e)) {
                abort(context, AbortReason.Code.INITIATOR, "A call to " + host + " ended without an answer: " + e);
            }
            throw e;
        }
        List<String> lines = response.getHeaders().getOrEmpty(Headers.BRANCH);
        Optional<BranchField.Answer> told = lines.isEmpty() ? Optional.empty() : note(context, host, lines);
        boolean success = response.getStatusCode().is2xxSuccessful();
        told.ifPresent(answer -> learn(context, path, success, answer.ended()));
        if (lines.isEmpty() && proven && success) {
            missing(context, path);
        }
        return response;
    }

    private void addHeaders(TransactionContext context, String host, HttpHeaders headers) {
        TransactionId transaction = context.id();
        Duration left = context.timeLeft().truncatedTo(ChronoUnit.MILLIS);
        if (left.isZero()) {
            abort(context, AbortReason.Code.TIMEOUT, "the time was over before a call to " + host + " was sent");
            throw new TransactionTimedOutException(
                    "The time of transaction " + transaction + " is over: no call to " + host + " is sent");
        }
        headers.set(Headers.TRANSACTION, transaction.toString());
        headers.set(Headers.PROTOCOL, context.protocol().name());
        headers.set(Headers.COORDINATOR, coordinators);
        headers.set(Headers.TIMEOUT, left.toString());
        if (!context.protocol().allowsShortcuts() || !votesAreTaken.getAsBoolean()) {
            headers.remove(Headers.PREPARE);
        }
        setOrRemove(headers, Headers.BRANCHES, BranchField.writeLive(context.liveAt(host)));
        setOrRemove(headers, Headers.WAITING, BranchField.writeParticipants(context.waiting()));
    }

    private static void setOrRemove(HttpHeaders headers, String name, String value) {
        if (value.isEmpty()) {
            headers.remove(name);
        } else {
            headers.set(name, value);
        }
    }

    private static Optional<BranchField.Answer> note(TransactionContext context, String host, List<String> lines) {
        try {
            BranchField.Answer answer = BranchField.readAnswer(lines);
            context.answered(host, answer.members());
            return Optional.of(answer);
        } catch (MalformedBranchFieldException e) {
            abort(
                    context,
                    AbortReason.Code.INITIATOR,
                    "The answer of " + host + " has a field " + Headers.BRANCH + " that cannot be understood: "
                            + e.getMessage());
            return Optional.empty();
        }
    }

    /**
     * Notes what an answer with the field says of its path. Where this service decides over the transaction, the
     * coordinators first compare what it has seen with what was enlisted: a gateway that asks several services for one
     * call, and passes the field of one of them on, proves nothing.
     */
    private void learn(TransactionContext context, String path, boolean success, boolean ended) {
        if (!ended) {
            paths.remove(path);
        } else if (success && context.isInitiated()) {
            context.afterCommit(new Proof(paths, path));
        } else if (success) {
            paths.add(path);
        }
    }

    /** A path is proven once. */
    private record Proof(ProvenPaths paths, String path) implements Runnable {
        @Override
        public void run() {
            paths.add(path);
        }
    }

    /** The service relied on the field, and enlisted nothing: what it did is not known, so it must not be left out. */
    private void missing(TransactionContext context, String path) {
        paths.distrust(path);
        abort(
                context,
                AbortReason.Code.BRANCH_MISMATCH,
                "The answer to " + path + " came without the header " + Headers.BRANCH + ", which earlier ones had:"
                        + " something between drops it now, or another service answered. Have gateways pass on"
                        + " response headers that begin with Assent-. It may be tried anew at once");
    }

    private static void abort(TransactionContext context, AbortReason.Code code, String why) {
        context.setRollbackOnly(new AbortReason(code, null, why));
    }

    private static String host(URI uri) {
        return uri.getScheme() + "://" + uri.getRawAuthority();
    }

    /** The same request, to another instance of the service. */
    private static final class AtInstance extends HttpRequestWrapper {

        private final URI uri;

        AtInstance(HttpRequest request, URI uri) {
            super(request);
            this.uri = uri;
        }

        @Override
        public URI getURI() {
            return uri;
        }
    }
}
