package io.assent.benchmarks.participant;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Serves {@link NoOpReplies} over HTTP. */
final class NoOpServlet extends HttpServlet {

    @Override
    protected void doPost(HttpServletRequest request, HttpServletResponse response) throws IOException {
        String batch = new String(request.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        byte[] replies = NoOpReplies.to(batch).body().getBytes(StandardCharsets.UTF_8);
        response.setContentType("application/json");
        response.setContentLength(replies.length);
        response.getOutputStream().write(replies);
    }
}
