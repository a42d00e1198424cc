package io.assent.coordinator.saga.api;

import io.assent.coordinator.rest.OverloadGuard;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.Problem;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.coordinator.saga.SagaLeader;
import io.assent.coordinator.saga.SagaSize;
import io.assent.coordinator.security.LraProperties;
import io.assent.protocol.api.LraHeaders;
import io.assent.protocol.api.ProblemView;
import io.assent.protocol.saga.KnownReceipts;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaChange;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaHandle;
import io.assent.protocol.saga.SagaRejection;
import io.assent.protocol.wire.LraPaths;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Component;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** Executes the LRA requests about an existing saga at its leader, and rejects all while the routes are off. */
@Component
final class LraRequests implements HandlerInterceptor, WebMvcConfigurer {

    /** A change holds the saga, its new version, and that version in a log record and in the entry for it. */
    private static final int SAGA_COPIES = 4;

    private final SagaRouting routing;
    private final OverloadGuard guard;
    private final LraProperties properties;

    /** Responds to a request whose event was accepted. */
    interface Responder {
        ResponseEntity<?> respond(SagaLeader leader, SagaChange change, int scope);
    }

    /** Creates the event of a request. */
    interface EventFactory {
        SagaEvent create(Saga saga, int scope, long now);
    }

    LraRequests(SagaRouting routing, OverloadGuard guard, LraProperties properties) {
        this.routing = routing;
        this.guard = guard;
        this.properties = properties;
    }

    @Override
    public void addInterceptors(InterceptorRegistry registry) {
        if (properties.url() == null) {
            registry.addInterceptor(this).addPathPatterns(LraPaths.BASE + "/**");
        }
    }

    /** Responds with 501, because a client would conclude from 404 that its saga has finished. */
    @Override
    public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler)
            throws IOException {
        HttpStatus status = HttpStatus.NOT_IMPLEMENTED;
        ProblemView problem = ProblemView.blank(
                status.value(),
                status.getReasonPhrase(),
                "Sagas are turned off on this coordinator. Set assent.lra.url on every node.",
                request.getRequestURI());
        response.setStatus(status.value());
        response.setContentType(MediaType.APPLICATION_PROBLEM_JSON_VALUE);
        response.getOutputStream().write(Problem.toJson(problem));
        return false;
    }

    /** Applies an event to the saga that a path segment or a URL names. */
    ResponseEntity<?> execute(
            Optional<SagaHandle> named, HttpServletRequest request, EventFactory event, Responder responder) {
        if (named.isEmpty()) {
            return LraResponses.unknown();
        }
        SagaHandle handle = named.get();
        if (!routing.hasGroupOf(handle.id())) {
            return LraResponses.ofOtherIncarnation();
        }
        return routing.forClient(handle.id().group(), request, leader -> {
            SagaChange change = leader.apply(
                            handle.id(),
                            saga -> Optional.of(saga).filter(handle::opens).map(opened -> {
                                guard.reserve(SAGA_COPIES * SagaSize.of(opened));
                                return event.create(opened, handle.scope(), leader.now());
                            }))
                    .orElse(null);
            if (change == null) {
                return handle.id().incarnation() == leader.incarnation()
                        ? LraResponses.unknown()
                        : LraResponses.ofOtherIncarnation();
            }
            return responder.respond(leader, change, handle.scope());
        });
    }

    /**
     * Like {@link #execute}, but rejects the request if it lists {@link KnownReceipts} and a step has another, or
     * if it would keep a step twice (S17).
     *
     * @param strict whether the receipts are required, and must cover every participant that can be compensated
     */
    ResponseEntity<?> executeIfStepsAreKnown(
            Optional<SagaHandle> named,
            HttpServletRequest request,
            boolean strict,
            EventFactory event,
            Responder responder) {
        String header = request.getHeader(LraHeaders.RECEIPTS);
        if (strict && (header == null || header.isBlank())) {
            throw RejectedRequestException.ofField(LraHeaders.RECEIPTS, "is required for a strict close");
        }
        KnownReceipts known = header == null ? null : KnownReceipts.parse(header);
        EventFactory checked = known == null
                ? event
                : (saga, scope, now) ->
                        new SagaEvent.WithReceipts(scope, known, strict, event.create(saga, scope, now));
        return execute(
                named,
                request,
                checked,
                (leader, change, scope) -> change.rejection() == SagaRejection.UNKNOWN_RECEIPT
                        ? LraResponses.text(
                                HttpStatus.CONFLICT,
                                change.after()
                                        .participant(change.number())
                                        .orElseThrow()
                                        .links()
                                        .identity())
                        : responder.respond(leader, change, scope));
    }

    /** Returns a responder that reports a rejection, and otherwise delegates to the given one. */
    static Responder ifAccepted(Responder responder) {
        return (leader, change, scope) -> {
            SagaRejection rejection = change.rejection();
            return rejection == null
                    ? responder.respond(leader, change, scope)
                    : LraResponses.rejected(rejection, change.after(), scope);
        };
    }

    /** Returns the body of a request as text. */
    static String bodyOf(HttpServletRequest request) {
        return new String(IncomingRequest.of(request).content().get(), StandardCharsets.UTF_8).strip();
    }
}
