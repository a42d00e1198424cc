package io.assent.coordinator.saga.api;

import io.assent.coordinator.rest.FieldErrors;
import io.assent.coordinator.rest.OverloadGuard;
import io.assent.coordinator.routing.OwnUrl;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.coordinator.saga.SagaUrls;
import io.assent.coordinator.security.Caller;
import io.assent.coordinator.security.LraProperties;
import io.assent.protocol.api.LraHeaders;
import io.assent.protocol.saga.CancelReason;
import io.assent.protocol.saga.EquivalentStep;
import io.assent.protocol.saga.Links;
import io.assent.protocol.saga.Participant;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaChange;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaHandle;
import io.assent.protocol.saga.SagaLimits;
import io.assent.protocol.saga.SagaRejection;
import io.assent.protocol.saga.SagaStatus;
import io.assent.protocol.saga.Scope;
import io.assent.protocol.wire.LraPaths;
import io.swagger.v3.oas.annotations.Hidden;
import jakarta.servlet.http.HttpServletRequest;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.util.UriComponentsBuilder;

/** Handles the requests with which applications start, join and end sagas, as Narayana's LRA coordinator does. */
@Hidden // The manual describes this protocol.
@RestController
final class LraController {

    private static final String TIME_LIMIT = "TimeLimit";
    private static final String PARENT = "ParentLRA";

    // The URL of a nested saga ends with the parameter ParentLRA, which receives whatever a client appends to it.
    private static final Pattern APPENDED_ROUTE = Pattern.compile("[0-9a-f]{32}/([a-z-]+)(?:\\?|$)");
    private static final Pattern APPENDED_TIME_LIMIT = Pattern.compile("\\?TimeLimit=([^&]*)");

    private final LraProperties properties;
    private final SagaRouting routing;
    private final LraRequests requests;
    private final LinkReader links;
    private final OverloadGuard overloadGuard;
    private final OwnUrl ownUrl;

    private enum Ending {
        CLOSE,
        STRICT_CLOSE,
        CANCEL
    }

    LraController(
            LraProperties properties,
            SagaRouting routing,
            LraRequests requests,
            LinkReader links,
            OverloadGuard overloadGuard,
            OwnUrl ownUrl) {
        this.properties = properties;
        this.routing = routing;
        this.requests = requests;
        this.links = links;
        this.overloadGuard = overloadGuard;
        this.ownUrl = ownUrl;
    }

    @PostMapping(LraPaths.START)
    ResponseEntity<?> start(HttpServletRequest request) {
        String name = Objects.requireNonNullElse(request.getParameter("ClientID"), "");
        String key = Objects.requireNonNullElse(request.getParameter("Key"), "");
        FieldErrors errors = new FieldErrors();
        errors.requireLength(name, SagaLimits.NAME, "ClientID");
        errors.requireLength(key, SagaLimits.KEY, "Key");
        errors.throwIfAny();
        long limit = timeLimitOf(request);
        String parent = request.getParameter(PARENT);
        if (parent != null && !parent.isEmpty()) {
            return requests.execute(
                    SagaHandle.findIn(parent),
                    request,
                    (saga, scope, now) -> new SagaEvent.Nest(scope, name, deadlineOf(limit, now)),
                    LraRequests.ifAccepted(
                            (leader, change, scope) -> started(change.after(), change.number(), request)));
        }
        Caller.of(request).requireToStartSagas();
        overloadGuard.admit();
        return routing.forStart(
                request, leader -> started(leader.start(baseUrl(), name, key, orDefault(limit)), Scope.ROOT, request));
    }

    private String baseUrl() {
        URI url = Objects.requireNonNull(properties.url());
        return url.getPort() != 0
                ? url.toASCIIString()
                : UriComponentsBuilder.fromUri(url)
                        .port(URI.create(ownUrl.listeningUrl()).getPort())
                        .build()
                        .toUriString();
    }

    private static ResponseEntity<?> started(Saga saga, int scope, HttpServletRequest request) {
        String url = SagaUrls.of(saga, scope);
        return LraResponses.value(
                ResponseEntity.status(HttpStatus.CREATED)
                        .header(HttpHeaders.LOCATION, url)
                        .header(LraHeaders.CONTEXT, url),
                "lraId",
                url,
                request);
    }

    @PutMapping(LraPaths.SAGA)
    ResponseEntity<?> put(@PathVariable String id, HttpServletRequest request) {
        return switch (LraPaths.SAGA + "/" + appended(APPENDED_ROUTE, request)) {
            case LraPaths.REMOVE -> leave(id, request);
            case LraPaths.RENEW -> renew(id, request);
            case LraPaths.CLOSE -> close(id, request);
            case LraPaths.STRICT_CLOSE -> closeStrictly(id, request);
            case LraPaths.CANCEL -> cancel(id, request);
            default -> join(id, request);
        };
    }

    /** Returns a part of what the client has appended to the URL of a nested saga, or the empty string. */
    private static String appended(Pattern part, HttpServletRequest request) {
        Matcher matcher = part.matcher(Objects.requireNonNullElse(request.getParameter(PARENT), ""));
        return matcher.find() ? matcher.group(1) : "";
    }

    private ResponseEntity<?> join(String id, HttpServletRequest request) {
        String header = String.join(",", Collections.list(request.getHeaders(HttpHeaders.LINK)));
        Links joining = links.read(header.isBlank() ? LraRequests.bodyOf(request) : header, Caller.of(request));
        String data = LinkReader.dataOf(request);
        long limit = timeLimitOf(request);
        return requests.execute(
                SagaHandle.parse(id),
                request,
                (saga, scope, now) -> new SagaEvent.Join(scope, joining, data, deadlineOf(limit, now)),
                LraRequests.ifAccepted((leader, change, scope) -> joined(change, scope, request)));
    }

    private static ResponseEntity<?> joined(SagaChange change, int scope, HttpServletRequest request) {
        String url = SagaUrls.recovery(change.after(), scope, change.number());
        ResponseEntity.BodyBuilder response =
                ResponseEntity.ok().header(HttpHeaders.LOCATION, url).header(LraHeaders.RECOVERY, url);
        change.before()
                .participant(change.number())
                .map(Participant::data)
                .filter(previous -> !previous.isEmpty())
                .ifPresent(previous -> response.header(LraHeaders.PARTICIPANT_DATA, previous));
        Participant joined = change.after().participant(change.number()).orElseThrow();
        String equivalents = EquivalentStep.format(EquivalentStep.of(change.after(), joined));
        return LraResponses.value(response, "recoveryUrl", url + equivalents, request);
    }

    @PutMapping(LraPaths.REMOVE)
    ResponseEntity<?> leave(@PathVariable String id, HttpServletRequest request) {
        String body = LraRequests.bodyOf(request);
        String named = LinkReader.parse(body).map(Links::identity).orElse(body);
        if (!named.regionMatches(true, 0, "http", 0, 4)) {
            throw RejectedRequestException.ofField("body", "must be the links or the recovery URL of a participant");
        }
        return requests.execute(
                SagaHandle.parse(id),
                request,
                (saga, scope, now) -> {
                    String identity = identityOf(saga, scope, named);
                    requireAccess(request, saga, identity);
                    return new SagaEvent.Leave(scope, identity);
                },
                LraRequests.ifAccepted((leader, change, scope) -> LraResponses.text(HttpStatus.OK, "")));
    }

    private void requireAccess(HttpServletRequest request, Saga saga, @Nullable String identity) {
        links.requireAccess(
                Caller.of(request), saga, joined -> joined.links().identity().equals(identity));
    }

    /** Resolves a recovery URL to the identity of its participant, and returns any other URL as it is. */
    private static String identityOf(Saga saga, int scope, String url) {
        return saga.participants().stream()
                .filter(participant -> url.equals(SagaUrls.recovery(saga, scope, participant.number())))
                .map(participant -> participant.links().identity())
                .findFirst()
                .orElse(url);
    }

    @PutMapping(LraPaths.RENEW)
    ResponseEntity<?> renew(@PathVariable String id, HttpServletRequest request) {
        long limit = timeLimitOf(request);
        return requests.execute(
                SagaHandle.parse(id),
                request,
                (saga, scope, now) ->
                        new SagaEvent.Renew(scope, deadlineOf(scope == Scope.ROOT ? orDefault(limit) : limit, now)),
                LraRequests.ifAccepted((leader, change, scope) ->
                        LraResponses.value(ResponseEntity.ok(), "lraId", SagaUrls.of(change.after(), scope), request)));
    }

    @GetMapping(LraPaths.STATUS)
    ResponseEntity<?> status(@PathVariable String id, HttpServletRequest request) {
        return requests.executeIfStepsAreKnown(
                SagaHandle.parse(id),
                request,
                false,
                (saga, scope, now) -> new SagaEvent.Tick(),
                (leader, change, scope) -> {
                    Saga saga = change.after();
                    // A held saga may have ended after the backup, so it must not be reported as active.
                    return saga.isHeld(leader.incarnation())
                            ? LraResponses.rejected(SagaRejection.HELD, saga, scope)
                            : statusOf(saga, scope, request);
                });
    }

    /** Names an operator's cancellation, so that a service does not start the saga again. */
    private static ResponseEntity<?> statusOf(Saga saga, int scope, HttpServletRequest request) {
        ResponseEntity.BodyBuilder response = ResponseEntity.ok();
        if (scope == Scope.ROOT && saga.isCancelledByOperator()) {
            response.header(LraHeaders.REASON, LraHeaders.REASON_OPERATOR);
        }
        return LraResponses.value(response, "status", saga.status(scope).wireName(), request);
    }

    @PutMapping(LraPaths.CLOSE)
    ResponseEntity<?> close(@PathVariable String id, HttpServletRequest request) {
        return end(id, Ending.CLOSE, request);
    }

    /** Has a route of its own, so that a coordinator without rule S15 does not close the saga. */
    @PutMapping(LraPaths.STRICT_CLOSE)
    ResponseEntity<?> closeStrictly(@PathVariable String id, HttpServletRequest request) {
        return end(id, Ending.STRICT_CLOSE, request);
    }

    @PutMapping(LraPaths.CANCEL)
    ResponseEntity<?> cancel(@PathVariable String id, HttpServletRequest request) {
        return end(id, Ending.CANCEL, request);
    }

    private static CancelReason reasonOf(HttpServletRequest request) {
        String header = Objects.requireNonNullElse(request.getHeader(LraHeaders.REASON), "");
        try {
            return CancelReason.parse(URLDecoder.decode(header, StandardCharsets.UTF_8));
        } catch (IllegalArgumentException e) {
            return CancelReason.parse(header); // No cancellation fails because of its reason.
        }
    }

    private ResponseEntity<?> end(String id, Ending ending, HttpServletRequest request) {
        boolean cancel = ending == Ending.CANCEL;
        long waitUntil = System.nanoTime() + SagaRouting.CALLBACK_WAIT.toNanos();
        String data = LinkReader.dataOf(request);
        CancelReason reason = reasonOf(request);
        String sender = Optional.ofNullable(request.getHeader(LraHeaders.PARTICIPANT_LINK))
                .flatMap(LinkReader::parse)
                .map(Links::identity)
                .orElse(null);
        LraRequests.Responder accepted = LraRequests.ifAccepted((leader, change, scope) ->
                ended(leader.awaitCallbacks(change.after(), waitUntil).status(scope), request));
        return requests.executeIfStepsAreKnown(
                SagaHandle.parse(id),
                request,
                ending == Ending.STRICT_CLOSE,
                (saga, scope, now) -> {
                    requireAccess(request, saga, sender);
                    return new SagaEvent.End(scope, cancel, sender, data, reason);
                },
                (leader, change, scope) -> !cancel && change.rejection() == SagaRejection.WRONG_STATE
                        // Clients expect the response of Narayana, which forgets a cancelled saga.
                        ? LraResponses.text(
                                HttpStatus.NOT_FOUND,
                                change.after().status(scope).wireName())
                        : accepted.respond(leader, change, scope));
    }

    /** Returns 202 for an unfinished saga only to a client that asks for it, because Camel requires 200. */
    private static ResponseEntity<?> ended(SagaStatus status, HttpServletRequest request) {
        boolean accepted = !status.isFinal() && "2.0".equals(request.getHeader(LraHeaders.API_VERSION));
        return LraResponses.value(
                ResponseEntity.status(accepted ? HttpStatus.ACCEPTED : HttpStatus.OK),
                "status",
                status.wireName(),
                request);
    }

    /** Returns the time limit in milliseconds, or 0 if the request has none. */
    private static long timeLimitOf(HttpServletRequest request) {
        String text =
                Objects.requireNonNullElse(request.getParameter(TIME_LIMIT), appended(APPENDED_TIME_LIMIT, request));
        if (text.isEmpty()) {
            return 0;
        }
        long max = LraProperties.MAX_TIME_LIMIT.toMillis();
        if (!text.matches("[0-9]{1,18}") || Long.parseLong(text) > max) {
            throw RejectedRequestException.ofField(TIME_LIMIT, "must be a number of milliseconds from 0 to " + max);
        }
        return Long.parseLong(text);
    }

    private long orDefault(long limit) {
        return limit == 0 ? properties.defaultTimeLimit().toMillis() : limit;
    }

    private static long deadlineOf(long limit, long now) {
        return limit == 0 ? Scope.NO_DEADLINE : now + limit;
    }
}
