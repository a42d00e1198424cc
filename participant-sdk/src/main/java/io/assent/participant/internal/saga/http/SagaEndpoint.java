package io.assent.participant.internal.saga.http;

import io.assent.participant.action.PermanentActionException;
import io.assent.participant.internal.http.endpoint.EndpointAccess;
import io.assent.participant.internal.saga.StepCallbacks;
import io.assent.participant.internal.saga.StepTable;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.api.LraHeaders;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;

/**
 * Receives the callbacks of coordinators below {@link io.assent.protocol.wire.ParticipantPaths#SAGAS}, at
 * {@code participant/step/id/relation}. It is a separate servlet, so
 * that the application's converters, interceptors and advice cannot interfere with it.
 *
 * <p>A coordinator retries after every status except 200 and 409, and shows the body to operators.
 */
public final class SagaEndpoint extends HttpServlet {

    private static final String PARENT_HEADER = "Long-Running-Action-Parent";
    private static final Pattern LINK =
            Pattern.compile("/([\\w.-]{1,64})/([\\w.-]{1,64})/([0-9a-f]{64})/(compensate|complete|forget)");
    private static final int MAX_REQUESTS = 64;
    private static final int MAX_ERROR_LENGTH = 500;
    private static final Logger LOG = LoggerFactory.getLogger(SagaEndpoint.class);

    private final transient StepCallbacks callbacks;
    private final transient Map<String, Participant> participants;
    private final transient Semaphore permits = new Semaphore(MAX_REQUESTS);

    /** The steps whose callback holds a permit. A retry would only wait for that callback, with a connection. */
    private final transient Set<String> running = ConcurrentHashMap.newKeySet();

    /** One database of the service, and the authentication of its callbacks. */
    public record Participant(StepTable table, EndpointAccess access) {}

    private record Answer(HttpStatus status, String text) {}

    public SagaEndpoint(StepCallbacks callbacks, List<Participant> participants) {
        this.callbacks = callbacks;
        this.participants = participants.stream()
                .collect(Collectors.toUnmodifiableMap(own -> own.table().participant(), own -> own));
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
        CallbackFilter.endpointReached(request);
        Answer answer = answer(request);
        if (answer.status() == HttpStatus.UNAUTHORIZED) {
            response.setHeader(HttpHeaders.WWW_AUTHENTICATE, "Bearer");
        }
        // The coordinator does not trust the status, which can also come from a filter.
        response.setHeader(LraHeaders.CALLBACK, answer.status() == HttpStatus.OK ? "done" : "failed");
        byte[] body = answer.text().getBytes(StandardCharsets.UTF_8);
        response.setStatus(answer.status().value());
        response.setContentType("text/plain;charset=UTF-8");
        response.setContentLength(body.length);
        response.getOutputStream().write(body);
    }

    /** Returns whether the request has valid credentials for the participant in its URL. */
    boolean hasCredentials(HttpServletRequest request) {
        Matcher link = LINK.matcher(Objects.toString(request.getPathInfo(), ""));
        Participant participant = link.matches() ? participants.get(link.group(1)) : null;
        return participant != null && participant.access().hasCredentials(request);
    }

    private Answer answer(HttpServletRequest request) {
        Matcher link = LINK.matcher(Objects.toString(request.getPathInfo(), ""));
        Participant participant = link.matches() ? participants.get(link.group(1)) : null;
        if (participant == null) {
            // Another service may have taken over the address, and must not report the step as compensated.
            return new Answer(
                    HttpStatus.NOT_FOUND, "This service does not have the participant or callback in the URL.");
        }
        if (!participant.access().isCoordinator(request)) {
            return new Answer(HttpStatus.UNAUTHORIZED, participant.access().requirement());
        }
        String relation = link.group(4);
        String method = relation.equals("forget") ? "DELETE" : "PUT";
        String saga = request.getHeader(SagaContext.HEADER);
        if (saga == null || !request.getMethod().equals(method)) {
            return new Answer(
                    HttpStatus.BAD_REQUEST, "Send " + method + " with the header " + SagaContext.HEADER + ".");
        }
        if (!permits.tryAcquire()) {
            return new Answer(HttpStatus.SERVICE_UNAVAILABLE, "Too many concurrent callbacks. Retry later.");
        }
        String step = link.group(1) + "/" + link.group(3);
        if (!running.add(step)) {
            permits.release();
            return new Answer(HttpStatus.SERVICE_UNAVAILABLE, "An earlier callback for this step is still running.");
        }
        SagaContext.Scope suspended = SagaContext.suspend();
        try (suspended) {
            boolean nested = request.getHeader(PARENT_HEADER) != null || saga.contains("ParentLRA=");
            handle(
                    new StepCallbacks.Target(participant.table(), SagaContext.of(saga), link.group(3)),
                    relation,
                    nested);
            return new Answer(HttpStatus.OK, "");
        } catch (PermanentActionException e) {
            LOG.error("A compensation has failed permanently and needs an operator: step={}", link.group(2), e);
            return new Answer(HttpStatus.CONFLICT, describe(e));
        } catch (RuntimeException e) {
            LOG.atLevel(e instanceof StepTable.StillRunning ? Level.DEBUG : Level.WARN)
                    .log("A saga callback failed and will be retried: step={} callback={}", link.group(2), relation, e);
            return new Answer(HttpStatus.INTERNAL_SERVER_ERROR, describe(e));
        } finally {
            running.remove(step);
            permits.release();
        }
    }

    /** A nested saga that has closed is compensated if its parent is cancelled, so its records stay until forget. */
    private void handle(StepCallbacks.Target target, String relation, boolean nested) {
        if (relation.equals("compensate")) {
            callbacks.compensate(target);
        } else if (relation.equals("forget") || !nested) {
            callbacks.release(target);
        }
    }

    private static String describe(RuntimeException failure) {
        String text = JsonCodec.redact(failure.toString());
        return text.substring(0, Math.min(text.length(), MAX_ERROR_LENGTH));
    }
}
