package io.assent.benchmarks.participant;

import io.assent.protocol.message.MessageForm;
import io.assent.protocol.message.ReplyBatch;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import tools.jackson.core.JacksonException;

/** Replies YES to PREPARE and ACK to every other message, in the {@link ResponseMode} of the endpoint. */
final class NoOpServlet extends HttpServlet {

    private final LongAdder requests = new LongAdder();
    private final LongAdder messages = new LongAdder();
    private final transient DirectVotes votes = new DirectVotes();

    /** The number of requests and messages received. */
    record Counts(long requests, long messages) {}

    @Override
    protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException {
        writeJson(response, new Counts(requests.sum(), messages.sum()));
    }

    @Override
    protected void doPost(HttpServletRequest request, HttpServletResponse response) throws IOException {
        List<MessageForm> all;
        try {
            all = NoOpReplies.messages(new String(request.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
        } catch (JacksonException e) {
            response.sendError(HttpServletResponse.SC_BAD_REQUEST, "Not a batch of messages");
            return;
        }
        requests.increment();
        messages.add(all.size());
        boolean direct = isOf(ResponseMode.DIRECT, request);
        if (direct) {
            votes.cast(all.stream().filter(DirectVotes::isRequested).toList());
        }
        writeJson(
                response,
                new ReplyBatch(all.stream()
                        .map(message -> NoOpReplies.to(message, direct && DirectVotes.isRequested(message)))
                        .toList()));
    }

    private static boolean isOf(ResponseMode responseMode, HttpServletRequest request) {
        return responseMode.path().equals(request.getServletPath());
    }

    private static void writeJson(HttpServletResponse response, Object body) throws IOException {
        byte[] bytes = NoOpReplies.JSON.writeValueAsBytes(body);
        response.setContentType("application/json");
        response.setContentLength(bytes.length);
        response.getOutputStream().write(bytes);
    }
}
