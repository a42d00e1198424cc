package io.assent.coordinator.rest;

import io.assent.protocol.api.ProblemView;
import jakarta.servlet.http.HttpServletRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.context.request.async.AsyncRequestNotUsableException;

/** Converts exceptions from controllers and filters to problem details. */
@RestControllerAdvice
final class ProblemAdvice {

    private static final Logger LOG = LoggerFactory.getLogger(ProblemAdvice.class);

    /** Writes no response, because the client has disconnected. */
    @ExceptionHandler
    void ignoreDisconnect(AsyncRequestNotUsableException e) {
        LOG.debug("The client disconnected before the response was written", e);
    }

    @ExceptionHandler
    ResponseEntity<ProblemView> problem(Exception e, HttpServletRequest request) {
        return ProblemResponses.of(e, request.getMethod(), request.getRequestURI());
    }
}
