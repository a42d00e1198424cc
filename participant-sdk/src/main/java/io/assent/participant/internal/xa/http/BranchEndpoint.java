package io.assent.participant.internal.xa.http;

import io.assent.participant.internal.http.ProblemResponse;
import io.assent.participant.internal.http.WireJson;
import io.assent.participant.internal.http.endpoint.EndpointAccess;
import io.assent.participant.internal.xa.branch.ParticipantMessages;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.MessageForm;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import tools.jackson.core.JacksonException;

/**
 * The endpoint that receives messages from coordinators. It is a separate servlet, so that the application's
 * converters, interceptors and advice cannot interfere with it.
 */
public final class BranchEndpoint extends HttpServlet {

    private static final int MAX_MESSAGES = 256;
    private static final int MAX_BYTES = 512 * 1024;

    /** The limit of concurrent requests, which is more than the coordinators of a large cluster send. */
    private static final int MAX_REQUESTS = 64;

    private static final Logger LOG = LoggerFactory.getLogger(BranchEndpoint.class);

    private final transient ParticipantMessages messages;
    private final transient EndpointAccess access;
    private final transient Semaphore permits = new Semaphore(MAX_REQUESTS);

    public BranchEndpoint(ParticipantMessages messages, EndpointAccess access) {
        this.messages = messages;
        this.access = access;
    }

    /**
     * Returns a filter that passes a request with valid credentials directly to this servlet, so that the application's
     * filters cannot interfere. Any other request continues through those filters.
     */
    public Filter filter() {
        return (request, response, chain) -> {
            if (access.hasCredentials((HttpServletRequest) request)) {
                service(request, response);
            } else {
                chain.doFilter(request, response);
            }
        };
    }

    @Override
    protected void doPost(HttpServletRequest request, HttpServletResponse response) throws IOException {
        EndpointAccess.Sender sender = access.identify(request);
        if (sender == EndpointAccess.Sender.UNKNOWN) {
            response.setHeader(HttpHeaders.WWW_AUTHENTICATE, "Bearer");
            reject(request, response, ProblemType.UNAUTHENTICATED, access.requirement());
            return;
        }
        if (!permits.tryAcquire()) {
            reject(request, response, ProblemType.NOT_READY, "Too many concurrent requests. Retry later.");
            return;
        }
        try {
            process(request, response, sender);
        } finally {
            permits.release();
        }
    }

    private void process(HttpServletRequest request, HttpServletResponse response, EndpointAccess.Sender sender)
            throws IOException {
        byte[] body = request.getInputStream().readNBytes(MAX_BYTES + 1);
        if (body.length > MAX_BYTES) {
            reject(request, response, ProblemType.TOO_LARGE, "The request body exceeds " + MAX_BYTES + " bytes.");
            return;
        }
        MessageBatch batch = read(body);
        if (batch == null || batch.messages() == null) {
            reject(request, response, ProblemType.INVALID_REQUEST, "Send a JSON object with the field \"messages\"");
            return;
        }
        if (batch.messages().size() > MAX_MESSAGES) {
            reject(request, response, ProblemType.TOO_LARGE, "The request exceeds " + MAX_MESSAGES + " messages.");
            return;
        }
        if (!maySend(sender, batch.messages(), batch.horizons())) {
            reject(
                    request,
                    response,
                    ProblemType.FORBIDDEN,
                    "A peer may send only inquiries about THREE_PHASE transactions, and only if"
                            + " assent.participant.peers=true. No message was processed.");
            return;
        }
        byte[] replies = WireJson.MAPPER.writeValueAsBytes(messages.answer(batch));
        response.setContentType(MediaType.APPLICATION_JSON_VALUE);
        response.setContentLength(replies.length);
        response.getOutputStream().write(replies);
    }

    /**
     * Returns whether the sender may send all parts of a request. Only a coordinator may send horizons, which lead to
     * the deletion of records, or a message without the field {@code from}. That field marks the message of a peer,
     * which is another participant of the transaction.
     */
    private boolean maySend(EndpointAccess.Sender sender, List<MessageForm> forms, @Nullable List<String> horizons) {
        boolean coordinator = sender == EndpointAccess.Sender.COORDINATOR;
        boolean hasHorizons = horizons != null && !horizons.isEmpty();
        if (hasHorizons && !coordinator) {
            return false;
        }
        return forms.stream().allMatch(form -> form.from() == null ? coordinator : isAllowedInquiry(form));
    }

    /**
     * Returns whether a peer's message is an inquiry that this endpoint accepts. An inquiry aborts a branch that has
     * not voted, so it is accepted only under three-phase commit, which needs it (rule T1).
     */
    private boolean isAllowedInquiry(MessageForm form) {
        return access.peers()
                && form.toMessage(/* now= */ 0).orElse(null) instanceof Message.Inquire inquiry
                && inquiry.protocol().preCommits();
    }

    private @Nullable MessageBatch read(byte[] body) {
        try {
            return WireJson.MAPPER.readValue(body, MessageBatch.class);
        } catch (JacksonException e) {
            LOG.info("Received an invalid protocol request: {}", e.getOriginalMessage());
            return null;
        }
    }

    private static void reject(
            HttpServletRequest request, HttpServletResponse response, ProblemType type, String detail)
            throws IOException {
        new ProblemResponse(type, detail, null).writeWithRetryAfter(request, response);
    }
}
