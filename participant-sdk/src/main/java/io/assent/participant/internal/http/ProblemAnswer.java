package io.assent.participant.internal.http;

import io.assent.participant.BranchRefusedException;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import tools.jackson.databind.json.JsonMapper;

/**
 * An answer that refuses a request, in the words of the wire.
 *
 * @param type decides what the caller does
 * @param detail what happened and what to do next
 * @param transaction the transaction concerned, or null
 * @param holder base URL of the instance that would not refuse, or null
 */
record ProblemAnswer(
        ProblemType type,
        @Nullable String detail,
        @Nullable TransactionId transaction,
        @Nullable URI holder) {

    private static final JsonMapper JSON = CoordinatorHttp.mapper();

    /** A refusal that another instance would repeat. */
    public ProblemAnswer(ProblemType type, @Nullable String detail, @Nullable TransactionId transaction) {
        this(type, detail, transaction, null);
    }

    /** Returns the problem of a refusal. */
    static ProblemAnswer of(BranchRefusedException refusal) {
        return new ProblemAnswer(
                refusal.type(),
                refusal.getMessage(),
                refusal.transaction().orElse(null),
                refusal.holder().orElse(null));
    }

    /** The same as {@link #write}, where nothing was done, so that the same request may be repeated soon. */
    public void writeForRepetition(HttpServletRequest request, HttpServletResponse response) throws IOException {
        if (type == ProblemType.NOT_READY) {
            response.setHeader(HttpHeaders.RETRY_AFTER, "1");
        }
        write(request, response);
    }

    /** Makes it the whole answer, of which nothing may have been written. */
    public void write(HttpServletRequest request, HttpServletResponse response) throws IOException {
        byte[] body = JSON.writeValueAsBytes(new ProblemView(
                type.urn(),
                type.title(),
                type.status(),
                detail,
                request.getRequestURI(),
                transaction == null ? null : transaction.toString(),
                null,
                null,
                null,
                holder == null ? null : holder.toString()));
        response.setStatus(type.status());
        response.setContentType(MediaType.APPLICATION_PROBLEM_JSON_VALUE);
        response.setContentLength(body.length);
        try (OutputStream out = response.getOutputStream()) {
            out.write(body);
        }
    }
}
