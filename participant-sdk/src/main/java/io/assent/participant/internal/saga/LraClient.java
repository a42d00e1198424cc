package io.assent.participant.internal.saga;

import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.internal.http.coordinator.TextRequests;
import io.assent.participant.internal.http.coordinator.TextRequests.Reply;
import io.assent.participant.internal.http.coordinator.TextRequests.Request;
import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaEndedException;
import io.assent.participant.saga.SagaException;
import io.assent.participant.saga.SagaOutcomeUnknownException;
import io.assent.participant.saga.SagaStatus;
import io.assent.participant.saga.Sagas;
import io.assent.protocol.api.LraHeaders;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;

/** Starts, joins and ends sagas through the LRA routes of the configured coordinators. */
public final class LraClient implements Sagas {

    private static final String BASE = "/lra-coordinator/";
    private static final int MAX_NAME_LENGTH = 128;
    private static final Duration MIN_TIMEOUT = Duration.ofMillis(100);
    private static final Duration MAX_TIMEOUT = Duration.ofDays(365);
    private static final Logger LOG = LoggerFactory.getLogger(LraClient.class);

    private final TextRequests requests;
    private final SagaObserver observer;
    private final RequestSessions sessions;
    private final MethodWatcher watcher;

    /** Creates a client for a caller that has no database and no beans. */
    public LraClient(TextRequests requests, SagaObserver observer) {
        this(requests, observer, RequestSessions.NONE, new DefaultListableBeanFactory());
    }

    /** Creates the client of an application. */
    public LraClient(
            TextRequests requests,
            SagaObserver observer,
            RequestSessions sessions,
            ConfigurableListableBeanFactory beans) {
        this.requests = requests;
        this.observer = observer;
        this.sessions = sessions;
        this.watcher = new MethodWatcher(beans);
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
        checkSettings(name, timeout);
        SagaContext parent = SagaContext.current();
        if (parent == null) {
            UnpropagatedWork.checkStart(name);
        } else {
            SagaTask.requireNotAbandoned(parent);
            UnpropagatedWork.onCallWithSaga();
        }
        String target = BASE + "start?ClientID=" + encode(name) + "&TimeLimit=" + timeout.toMillis()
                + (parent == null ? "" : "&ParentLRA=" + encode(parent.url()));
        Reply reply = requests.send(new Request(HttpMethod.POST, target, Map.of(), false));
        if (parent != null && isTooLate(reply)) {
            throw ended("The saga \"" + name + "\" cannot start in its parent", reply);
        }
        if (reply.status() != HttpStatus.CREATED.value()) {
            throw rejected("start the saga \"" + name + "\"", reply);
        }
        SagaContext saga = SagaContext.of(reply.body().strip());
        observer.entered(saga);
        return saga.url();
    }

    /**
     * Registers the callbacks of a step.
     *
     * @param link the URL below which the step's callbacks are
     * @param data the step's new participant data, or the empty string to keep it
     * @throws SagaEndedException if the saga is not active
     */
    void join(SagaContext saga, String step, String link, String data) {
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
            throw rejected("add the step \"" + step + "\" to its saga", reply);
        }
    }

    @Override
    public void run(String saga, Runnable work) {
        callWatched(saga, watcher.watchWork(work, "run"), () -> {
            work.run();
            return true;
        });
    }

    @Override
    public <T extends @Nullable Object> T call(String saga, Supplier<T> work) {
        return callWatched(saga, watcher.watchWork(work, "get"), work);
    }

    private <T extends @Nullable Object> T callWatched(
            String saga, UnpropagatedWork.WatchedMethod code, Supplier<T> work) {
        SagaContext context = SagaContext.of(saga);
        SagaContext current = SagaContext.current();
        if (current != null && current.id().equals(context.id())) {
            return work.get(); // The enclosing method or request accounts for this work.
        }
        SagaWork done = SagaWork.beginInitiator(context, null);
        T result;
        SagaContext.Scope bound = context.bind();
        SagaContext.Scope running = code.enter(context);
        try (bound;
                running) {
            result = work.get();
        }
        Map<String, String> receipts = done.receipts().asHeader();
        done.firstDoubt().or(() -> checkReceipts(context, receipts)).ifPresent(doubt -> {
            throw cancelBecause(context, doubt);
        });
        return result;
    }

    /** Describes a step without a receipt. Only a status of the saga shows that there is none. */
    private Optional<String> checkReceipts(SagaContext saga, Map<String, String> receipts) {
        Reply reply = requestStatus(saga, receipts);
        if (isTooLate(reply)) {
            throw ended("The work has run in the saga " + saga, reply);
        }
        Optional<String> unknownStep = unknownStep(reply);
        if (unknownStep.isEmpty() && parse(reply).isEmpty()) {
            throw rejected("check the steps of the saga " + saga + ", so repeat the work or cancel the saga", reply);
        }
        return unknownStep;
    }

    /** Describes the step whose receipt a coordinator has missed, given its response to a request with receipts. */
    private static Optional<String> unknownStep(Reply reply) {
        return reply.status() == HttpStatus.CONFLICT.value()
                ? Optional.of("the result of the step " + reply.body().replaceFirst("/[0-9a-f]{64}/compensate$", "")
                        + " has not reached it. The step is"
                        + " still running, an HTTP client or proxy has retried its request or followed a redirect, or a"
                        + " proxy drops the header " + SagaCall.EFFECTS_HEADER)
                : Optional.empty();
    }

    private SagaCancelledException cancelBecause(SagaContext saga, String doubt) {
        cancel(saga.url());
        return SagaWork.cancelled(saga.toString(), doubt);
    }

    @Override
    public void close(String saga) {
        closeWith(SagaContext.of(saga), Map.of());
    }

    /** Closes the saga of a saga method, or cancels it if it has a step whose result has not reached that method. */
    void closeWithReceipts(SagaContext saga, Map<String, String> receipts) {
        closeWith(saga, receipts);
        parentOf(saga)
                .ifPresent(parent -> SagaWork.of(parent)
                        .receipts()
                        .addAll(SagaWork.of(saga).receipts().all()));
    }

    private void closeWith(SagaContext context, Map<String, String> headers) {
        SagaStatus status = end(context, "close", headers);
        if (status.isCancelled()) {
            throw new SagaCancelledException("The saga " + context
                    + " was cancelled before it could close, by its timeout, its parent,"
                    + " a participant or an operator. Its steps are compensated, and its status is " + status + ".");
        }
        logIfFailed(context, status);
    }

    @Override
    public void cancel(String saga) {
        SagaContext context = SagaContext.of(saga);
        SagaStatus status = end(context, "cancel", Map.of());
        if (status.isClosed()) {
            throw new SagaEndedException(
                    "The saga " + context + " cannot be cancelled, because it has closed. Its steps stay in effect.");
        }
        logIfFailed(context, status);
    }

    private static void logIfFailed(SagaContext saga, SagaStatus status) {
        if (status == SagaStatus.FAILED_TO_CLOSE || status == SagaStatus.FAILED_TO_CANCEL) {
            LOG.error("A saga needs an operator: saga={} status={}", saga, status);
        }
    }

    /** Ends the saga, and keeps the thread's persistence contexts from blocking or reverting its callbacks. */
    private SagaStatus end(SagaContext saga, String operation, Map<String, String> headers) {
        sessions.releaseConnections();
        Optional<SagaContext> parent = parentOf(saga);
        parent.map(SagaWork::of)
                .ifPresent(work -> work.addDoubt(
                        saga.id(), "the request to " + operation + " its nested saga " + saga + " has failed"));
        SagaStatus status;
        try {
            status = requestEnd(saga, operation, headers);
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
            TrackedCall.addSuccess(parent, nested.id(), "its nested saga " + nested, () -> {});
        } else {
            work.resolveDoubt(nested.id());
        }
    }

    /** Returns the thread's context if the saga is nested in it. The URL of a nested saga contains that of its parent. */
    private static Optional<SagaContext> parentOf(SagaContext saga) {
        return Optional.ofNullable(SagaContext.current())
                .filter(current -> !current.id().equals(saga.id()) && saga.url().contains(current.id()));
    }

    /** Requests the end of the saga, and returns its status once it has ended in either way. A rejection names it too. */
    private SagaStatus requestEnd(SagaContext saga, String operation, Map<String, String> headers) {
        Reply reply;
        try {
            reply = requests.send(new Request(HttpMethod.PUT, BASE + saga.id() + "/" + operation, headers, true));
        } catch (CoordinatorUnavailableException e) {
            throw unknown(saga, operation, String.valueOf(e.getMessage()), e);
        }
        Optional<String> unknownStep = headers.isEmpty() ? Optional.empty() : unknownStep(reply);
        if (unknownStep.isPresent()) {
            throw cancelBecause(saga, unknownStep.get());
        }
        if (!isTooLate(reply) && !HttpStatusCode.valueOf(reply.status()).is2xxSuccessful()) {
            throw rejected(operation + " the saga", reply);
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
