package io.assent.participant.internal.transaction;

import io.assent.participant.internal.http.ProblemResponse;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import jakarta.servlet.FilterChain;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.web.filter.OncePerRequestFilter;

/** Rejects requests in a transaction while the SDK is disabled, because their work would commit immediately. */
public final class DisabledFilter extends OncePerRequestFilter {

    @Override
    protected boolean shouldNotFilter(HttpServletRequest request) {
        return request.getHeader(Headers.TRANSACTION) == null;
    }

    @Override
    protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws IOException {
        String detail = "This service cannot take part in a distributed transaction, because assent.enabled is false."
                + " Remove the property and restart the service.";
        new ProblemResponse(ProblemType.NOT_READY, detail, null).write(request, response);
    }
}
