package io.assent.participant.internal.saga;

import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.coordinator.TextRequests;
import io.assent.participant.internal.http.coordinator.TextRequests.Reply;
import io.assent.participant.internal.http.coordinator.TextRequests.Request;
import io.assent.participant.saga.SagaBinding;
import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaEndedException;
import io.assent.participant.saga.SagaException;
import io.assent.participant.saga.SagaOutcomeUnknownException;
import io.assent.participant.saga.SagaPropagation;
import io.assent.participant.saga.SagaStatus;
import io.assent.participant.saga.Sagas;
import io.assent.protocol.api.LraHeaders;
import io.assent.protocol.saga.EquivalentStep;
import io.assent.protocol.saga.SagaLimits;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.transaction.IllegalTransactionStateException;

/** Starts, joins and ends sagas through the LRA routes of the configured coordinators. */
public final class LraClient implements Sagas, SagaLifecycle {

    private static final String BASE = "/lra-coordinator/";
    private static final String HIDDEN_STEP = "hidden-step";
    private static final int MAX_NAME_LENGTH = 128;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration MIN_TIMEOUT = Duration.ofMillis(100);
    private static final Duration MAX_TIMEOUT = Duration.ofDays(365);
    private static final Logger LOG = LoggerFactory.getLogger(LraClient.class);

    private final TextRequests requests;
    private final SagaObserver observer;
    private final RequestSessions sessions;

    /** Creates the client of an application. */
    public LraClient(TextRequests requests, SagaObserver observer, RequestSessions sessions) {
        this.requests = requests;
        this.observer = observer;
        this.sessions = sessions;
    }

    RequestSessions sessions() {
        return sessions;
    }

    /**
     * Checks the settings of a new saga.
     *
     * @throws IllegalArgumentException if one is out of range
     */
    static void checkSettings(String name, Duration timeout) {
        if (name.isBlank() || name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException("The name of a saga must have 1 to " + MAX_NAME_LENGTH + " characters.");
        }
        if (timeout.compareTo(MIN_TIMEOUT) < 0 || timeout.compareTo(MAX_TIMEOUT) > 0) {
            throw new IllegalArgumentException(
                    "The timeout of a saga must be between 100ms and 365d, but is " + timeout + ".");
        }
    }

    @Override
    public String start(String name, Duration timeout) {
        return start(name, "", timeout);
    }

    @Override
    public String start(String name, String key, Duration timeout) {
        checkSettings(name, timeout);
        SagaContext parent = SagaContext.current();
        if (parent == null) {
            rejectUnpropagatedRequest(name);
        } else {
            SagaTask.requireNotAbandoned(parent);
        }
        String target = BASE + "start?ClientID=" + encode(name) + "&TimeLimit=" + timeout.toMillis()
                + (key.isBlank() ? "" : "&Key=" + encode(cut(key, SagaLimits.KEY)))
                + (parent == null ? "" : "&ParentLRA=" + encode(parent.url()));
        Reply reply = requests.send(new Request(HttpMethod.POST, target, Map.of(), false));
        if (parent != null && isTooLate(reply)) {
            throw ended("The saga \"" + name + "\" cannot start in its parent " + parent, reply);
        }
        if (reply.status() != HttpStatus.CREATED.value()) {
            throw rejected("start the saga \"" + name + "\"", reply);
        }
        SagaContext saga = SagaContext.of(reply.body().strip());
        observer.entered(saga);
        return saga.url();
    }

    @Override
    public SagaContext begin(String name, @Nullable String key, Duration timeout) {
        return SagaContext.of(key == null ? start(name, timeout) : start(name, key, timeout));
    }

    private static void rejectUnpropagatedRequest(String name) {
        if (!SagaBinding.isSuspended() && SagaCall.UNPROPAGATED.equals(CurrentRequest.header(SagaCall.HEADER))) {
            throw new IllegalTransactionStateException("The saga \"" + name + "\" cannot start, because the calling"
                    + " service has a saga that it did not send, and this one would survive its cancellation. List this"
                    + " host in the caller's assent.propagation.hosts. For independent work, make the call within"
                    + " SagaContext.suspend().");
        }
    }

    /**
     * Registers the callbacks of a step, and returns its equivalents in other nested sagas.
     *
     * @param link the URL below which the step's callbacks are
     * @param data the step's new participant data, or the empty string to keep it
     * @throws SagaEndedException if the saga is not active
     */
    List<EquivalentStep> join(SagaContext saga, String step, String link, String data) {
        String links = Stream.of("compensate", "complete", "forget")
                .map(relation -> "<" + link + "/" + relation + ">; rel=\"" + relation + "\"")
                .collect(Collectors.joining(", "));
        Reply reply = requests.send(new Request(
                HttpMethod.PUT,
                BASE + saga.id(),
                Map.of(HttpHeaders.LINK, links, LraHeaders.PARTICIPANT_DATA, data),
                false));
        if (isTooLate(reply)) {
            throw ended("The step \"" + step + "\" cannot join the saga " + saga, reply);
        }
        if (reply.status() != HttpStatus.OK.value()) {
            throw rejected("add the step \"" + step + "\" to the saga " + saga, reply);
        }
        return EquivalentStep.parse(reply.body());
    }

    @Override
    public <T extends @Nullable Object> T attempt(Supplier<T> work) {
        // The parent's timeout applies.
        return new SagaScope("Sagas.attempt", null, MAX_TIMEOUT, SagaPropagation.MANDATORY)
                .<T, RuntimeException>run(this, work::get, result -> false);
    }

    @Override
    public <T extends @Nullable Object> T call(String saga, Supplier<T> work) {
        SagaContext context = SagaContext.of(saga);
        SagaContext current = SagaContext.current();
        if (current != null && current.id().equals(context.id())) {
            return work.get(); // The enclosing method or request accounts for this work.
        }
        SagaWork done = SagaWork.beginInitiator(context, null);
        T result;
        SagaContext.Scope bound = context.bind();
        try (bound) {
            result = work.get();
        }
        Map<String, String> receipts = done.receipts().asHeader();
        Optional<Doubt> doubt = done.doubts().stream()
                .findFirst()
                .map(first -> first.certain() ? first : first.unverified("its step could still join the open saga"))
                .or(() -> checkReceipts(context, receipts));
        if (doubt.isPresent()) {
            throw cancelBecause(context, doubt.get());
        }
        return result;
    }

    /**
     * Describes a step without a receipt. Only a status of the saga shows that there is none. The request also tells
     * the coordinator that the run has succeeded (S17).
     */
    private Optional<Doubt> checkReceipts(SagaContext saga, Map<String, String> receipts) {
        Reply reply = requestStatus(saga, receipts);
        if (isTooLate(reply)) {
            throw ended("The work has run in the saga " + saga, reply);
        }
        if (reply.status() == HttpStatus.CONFLICT.value()) {
            return Optional.of(Doubt.ofRefusal(reply.body(), List.of()));
        }
        if (parse(reply).isEmpty()) {
            throw rejected("check the steps of the saga " + saga + ", so repeat the work or cancel the saga", reply);
        }
        return Optional.empty();
    }

    private SagaCancelledException cancelBecause(SagaContext saga, Doubt doubt) {
        cancel(saga, HIDDEN_STEP, doubt.cause());
        return doubt.toException(saga);
    }

    /** Sends the cancellation after a failure, also on an interrupted thread, and adds its own failure to that one. */
    static void cancelQuietly(Runnable cancellation, SagaContext saga, Throwable failure) {
        boolean interrupted = Thread.interrupted();
        try {
            cancellation.run();
        } catch (RuntimeException e) {
            LOG.warn("Failed to cancel a saga. If it is still active, its timeout will cancel it: saga={}", saga, e);
            failure.addSuppressed(e);
        } finally {
            restoreInterrupt(interrupted);
        }
    }

    private static void restoreInterrupt(boolean interrupted) {
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close(String saga) {
        SagaContext context = SagaContext.of(saga);
        requireClosed(context, end(context, "close", () -> requestCloseAfterRuns(context)));
    }

    private SagaStatus requestCloseAfterRuns(SagaContext saga) {
        Reply reply = requestEnd(saga, "close", "close", Map.of());
        if (reply.status() == HttpStatus.CONFLICT.value() && reply.body().startsWith("http")) {
            throw cancelBecause(saga, Doubt.ofSurplus(reply.body()));
        }
        return statusOf(saga, "close", reply);
    }

    @Override
    public void closeChecked(SagaContext saga) {
        SagaWork work = SagaWork.of(saga);
        Map<String, String> receipts = work.receipts().asHeader();
        List<Doubt> doubts = work.doubts();
        if (!doubts.isEmpty() && doubts.getFirst().certain()) {
            SagaCancelledException failure = doubts.getFirst().toException(saga);
            cancelQuietly(() -> cancel(saga, HIDDEN_STEP, doubts.getFirst().cause()), saga, failure);
            throw failure;
        }
        requireClosed(saga, end(saga, "close", () -> requestClose(saga, receipts, doubts)));
    }

    /** A strict close has a route of its own, so that a coordinator without its check does not close the saga. */
    private SagaStatus requestClose(SagaContext saga, Map<String, String> receipts, List<Doubt> doubts) {
        Reply reply = requestEnd(saga, "close", doubts.isEmpty() ? "close" : "strict-close", receipts);
        if (reply.status() == HttpStatus.CONFLICT.value()) {
            throw cancelBecause(saga, Doubt.ofRefusal(reply.body(), doubts));
        }
        if (doubts.isEmpty() || parse(reply).isPresent()) {
            return statusOf(saga, "close", reply);
        }
        String failure = reply.status() == HttpStatus.NOT_FOUND.value()
                ? "the coordinator is too old to check"
                : "the coordinator's URL responded with status " + reply.status() + " instead of checking";
        Doubt doubt = doubts.getFirst().unverified(failure + " whether it has reached a step");
        try {
            throw cancelBecause(saga, doubt);
        } catch (SagaEndedException closed) {
            return SagaStatus.CLOSING; // An earlier attempt has reached a coordinator with the check.
        }
    }

    private static void requireClosed(SagaContext saga, SagaStatus status) {
        if (status.isCancelled()) {
            throw new SagaCancelledException("The saga " + saga + " was cancelled before it could close, and its"
                    + " status is " + status + ". The console shows the reason. If that is its timeout, raise it.");
        }
        logIfFailed(saga, status);
    }

    @Override
    public void cancel(String saga) {
        cancel(SagaContext.of(saga), "requested", "");
    }

    @Override
    public void cancel(SagaContext saga, String cause, String text) {
        Map<String, String> reason =
                Map.of(LraHeaders.REASON, (cause + " " + encode(cut(text, SagaLimits.REASON))).strip());
        SagaStatus status = end(saga, "cancel", () -> statusAfter(saga, "cancel", reason));
        if (status.isClosed()) {
            throw new SagaEndedException(
                    "The saga " + saga + " cannot be cancelled, because it has closed. Its steps stay in effect.");
        }
        logIfFailed(saga, status);
    }

    @Override
    public boolean awaitCompensations(SagaContext saga) {
        Deadline until = Deadline.in(requests.timeout());
        boolean interrupted = Thread.interrupted(); // An interrupt may be the reason why the work has failed.
        try {
            SagaStatus status = status(saga.url()).orElse(null);
            while (status == SagaStatus.CANCELLING && !until.isOver()) {
                Thread.sleep(POLL_INTERVAL);
                status = status(saga.url()).orElse(null);
            }
            return status != SagaStatus.CANCELLING && status != SagaStatus.FAILED_TO_CANCEL;
        } catch (InterruptedException e) {
            interrupted = true;
            return false;
        } catch (CoordinatorUnavailableException | SagaException e) {
            LOG.warn("Failed to get the status of a cancelled saga: saga={}", saga, e);
            return false;
        } finally {
            restoreInterrupt(interrupted);
        }
    }

    private static void logIfFailed(SagaContext saga, SagaStatus status) {
        if (status == SagaStatus.FAILED_TO_CLOSE || status == SagaStatus.FAILED_TO_CANCEL) {
            LOG.error("A saga needs an operator: saga={} status={}", saga, status);
        }
    }

    /** Ends the saga, and keeps the thread's persistence contexts from blocking or reverting its callbacks. */
    private SagaStatus end(SagaContext saga, String operation, Supplier<SagaStatus> request) {
        sessions.releaseConnections();
        Optional<SagaContext> parent = parentOf(saga);
        parent.map(SagaWork::of)
                .ifPresent(work -> work.addDoubt(
                        saga.id(), Doubt.Kind.END_FAILED.of("its nested saga " + saga, operation, false)));
        SagaStatus status;
        try {
            status = request.get();
        } catch (RuntimeException e) {
            sessions.clear();
            throw e;
        }
        parent.ifPresent(context -> onNestedSagaEnded(context, saga, status));
        if (status == SagaStatus.CANCELLING) {
            sessions.clear();
        } else if (status.isCancelled()) {
            sessions.refresh();
        }
        return status;
    }

    private static void onNestedSagaEnded(SagaContext parent, SagaContext nested, SagaStatus status) {
        SagaWork work = SagaWork.of(parent);
        if (status.isClosed()) {
            work.add(CallEffect.NESTED);
            List<String> receipts = SagaWork.of(nested).receipts().all();
            TrackedCall.addSuccess(parent, nested.id(), "its nested saga " + nested, !receipts.isEmpty(), () -> {});
            work.receipts().addAll(receipts);
        } else {
            work.resolveDoubt(nested.id());
            SagaWork.of(nested).outgoingIds().releaseAll();
        }
    }

    /** Returns the thread's context if the saga is nested in it. The URL of a nested saga contains that of its parent. */
    private static Optional<SagaContext> parentOf(SagaContext saga) {
        return Optional.ofNullable(SagaContext.current())
                .filter(current -> !current.id().equals(saga.id()) && saga.url().contains(current.id()));
    }

    private SagaStatus statusAfter(SagaContext saga, String operation, Map<String, String> headers) {
        return statusOf(saga, operation, requestEnd(saga, operation, operation, headers));
    }

    private Reply requestEnd(SagaContext saga, String operation, String route, Map<String, String> headers) {
        try {
            return requests.send(new Request(HttpMethod.PUT, BASE + saga.id() + "/" + route, headers, true));
        } catch (CoordinatorUnavailableException e) {
            throw unknown(saga, operation, String.valueOf(e.getMessage()), e);
        }
    }

    /** Returns the status of a saga that has ended in either way. A rejection names it too. */
    private static SagaStatus statusOf(SagaContext saga, String operation, Reply reply) {
        if (!isTooLate(reply) && !HttpStatusCode.valueOf(reply.status()).is2xxSuccessful()) {
            throw rejected(operation + " the saga " + saga, reply);
        }
        return parse(reply)
                .filter(found -> found != SagaStatus.ACTIVE)
                .orElseThrow(() -> unknown(saga, operation, describe(reply), null));
    }

    @Override
    public Optional<SagaStatus> status(String saga) {
        Reply reply = requestStatus(SagaContext.of(saga), Map.of());
        return reply.status() == HttpStatus.NOT_FOUND.value()
                ? Optional.empty()
                : Optional.of(parse(reply).orElseThrow(() -> rejected("report the status of the saga", reply)));
    }

    private Reply requestStatus(SagaContext saga, Map<String, String> headers) {
        return requests.send(new Request(HttpMethod.GET, BASE + saga.id() + "/status", headers, false));
    }

    private static Optional<SagaStatus> parse(Reply reply) {
        return Arrays.stream(SagaStatus.values())
                .filter(status -> status.name()
                        .replace("_", "")
                        .equalsIgnoreCase(reply.body().strip()))
                .findFirst();
    }

    private static boolean isTooLate(Reply reply) {
        return reply.status() == HttpStatus.NOT_FOUND.value()
                || reply.status() == HttpStatus.PRECONDITION_FAILED.value();
    }

    private static String cut(String text, int length) {
        return text.length() > length ? text.substring(0, length) : text;
    }

    private static String encode(String value) {
        return URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20");
    }

    private static String describe(Reply reply) {
        return "The coordinator responded with status " + reply.status() + ": " + reply.body();
    }

    private static SagaEndedException ended(String failure, Reply reply) {
        return new SagaEndedException(
                failure + ", which has ended or is unknown to assent.coordinators. " + describe(reply));
    }

    private static SagaException rejected(String operation, Reply reply) {
        return new SagaException("Unable to " + operation + ". " + describe(reply), null);
    }

    private static SagaOutcomeUnknownException unknown(
            SagaContext saga, String operation, String reason, @Nullable Throwable cause) {
        return new SagaOutcomeUnknownException(
                saga.url(),
                "The outcome of the saga " + saga + " is unknown after the request to " + operation + " it. " + reason,
                cause);
    }
}
