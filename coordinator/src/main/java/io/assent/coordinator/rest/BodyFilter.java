package io.assent.coordinator.rest;

import io.assent.coordinator.routing.BufferedRequest;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;
import org.springframework.util.PatternMatchUtils;
import org.springframework.web.filter.OncePerRequestFilter;
import org.springframework.web.servlet.HandlerExceptionResolver;

/**
 * Buffers the request body in memory, and rejects a body that is too large or for which the heap has no room. Runs after
 * authentication.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE + 20)
final class BodyFilter extends OncePerRequestFilter {

    /** Nodes size their requests to each other for this limit, so a lower one applies only to clients. */
    private static final int MIN_INTERNAL_LIMIT = 1024 * 1024;

    private static final String[] INTERNAL_PATHS = {
        ApiPaths.CLUSTER_KEYS, ApiPaths.CLUSTER_CATALOG, ApiPaths.ACCEPTOR + "/*"
    };

    /** The part of a body that the permit of its request covers. */
    private static final int FIRST_PART_BYTES = 8 * 1024;

    /**
     * The heap that one byte of a body can take in copies and parsed objects. The most is taken by many short labels or
     * empty objects, which can be counted and rejected only after they have been parsed.
     */
    private static final int PARSED_BYTES_PER_BYTE = 22;

    private final int configuredLimit;
    private final OverloadGuard guard;
    private final HandlerExceptionResolver problems;

    BodyFilter(
            LimitProperties limits,
            OverloadGuard guard,
            @Qualifier("handlerExceptionResolver") HandlerExceptionResolver problems) {
        this.configuredLimit = Math.toIntExact(limits.body().toBytes());
        this.guard = guard;
        this.problems = problems;
    }

    @Override
    protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws ServletException, IOException {
        int limit = PatternMatchUtils.simpleMatch(INTERNAL_PATHS, request.getRequestURI())
                ? Math.max(configuredLimit, MIN_INTERNAL_LIMIT)
                : configuredLimit;
        BufferedRequest buffered;
        try {
            buffered = new BufferedRequest(request, read(request, limit));
        } catch (RejectedRequestException e) {
            problems.resolveException(request, response, null, e);
            return;
        }
        chain.doFilter(buffered, response);
    }

    /** Reserves the memory for parsing last, so that a body that arrives slowly keeps little from other requests. */
    private byte[] read(HttpServletRequest request, int limit) throws IOException {
        long declared = request.getContentLengthLong();
        if (declared > limit) {
            throw tooLarge(limit);
        }
        // Read exactly the declared length if there is one. A larger limit allocates a 16 KB buffer per request.
        int wanted = declared < 0 ? limit + 1 : (int) declared;
        InputStream in = request.getInputStream();
        byte[] body = in.readNBytes(Math.min(wanted, FIRST_PART_BYTES));
        if (body.length == FIRST_PART_BYTES && wanted > body.length) {
            body = readRest(body, in, wanted);
        }
        if (body.length > limit) {
            throw tooLarge(limit);
        }
        guard.reserve((long) PARSED_BYTES_PER_BYTE * body.length);
        return body;
    }

    private byte[] readRest(byte[] start, InputStream in, int wanted) throws IOException {
        byte[] body = start;
        int length = start.length;
        while (length == body.length && length < wanted) {
            int size = Math.min(wanted, 2 * length);
            guard.reserve(size - length);
            body = Arrays.copyOf(body, size);
            length += in.readNBytes(body, length, size - length);
        }
        return length == body.length ? body : Arrays.copyOf(body, length);
    }

    private static RejectedRequestException tooLarge(int limit) {
        return RejectedRequestException.of(
                ProblemType.TOO_LARGE,
                "The request body exceeds the limit of " + limit
                        + " bytes. Send a smaller request, or increase assent.limits.body.");
    }
}
