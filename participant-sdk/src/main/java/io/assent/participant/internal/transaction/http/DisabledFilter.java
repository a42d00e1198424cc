package io.assent.participant.internal.transaction.http;

import io.assent.participant.internal.http.ProblemResponse;
import io.assent.participant.internal.http.ServletCall;
import io.assent.participant.internal.transaction.TransactionReceiver;
import jakarta.servlet.FilterChain;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.web.filter.OncePerRequestFilter;

/** Rejects requests in a transaction while the SDK is disabled, because their work would commit immediately. */
public final class DisabledFilter extends OncePerRequestFilter {

    @Override
    protected boolean shouldNotFilter(HttpServletRequest request) {
        return !TransactionReceiver.isInTransaction(ServletCall.headersOf(request));
    }

    @Override
    protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws IOException {
        new ProblemResponse(TransactionReceiver.DISABLED).write(request, response);
    }
}
