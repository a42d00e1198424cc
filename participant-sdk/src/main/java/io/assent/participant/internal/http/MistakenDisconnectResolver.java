package io.assent.participant.internal.http;

import io.assent.participant.internal.context.MistakenDisconnects;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.LraHeaders;
import jakarta.servlet.RequestDispatcher;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotationAwareOrderComparator;
import org.springframework.web.context.request.async.AsyncRequestNotUsableException;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.util.DisconnectedClientHelper;

/**
 * Keeps Spring MVC from discarding the failure of a transaction or saga.
 *
 * <p>Spring assumes that the client has disconnected if an exception has a cause such as {@code EOFException}, or a
 * message such as "Broken pipe". It then logs nothing. Before Spring Framework 7.1, it also leaves the response as it
 * is, which means status 200. A broken connection to a coordinator, a database or another service produces the same
 * exceptions.
 *
 * <p>This resolver offers such an exception to the resolvers after it, and so to the application's exception handlers.
 * If none of them produces a response, it throws the exception, which the servlet container logs and reports like any
 * other.
 *
 * <p>An exception is left to Spring unless the request carries a transaction or saga, or {@link MistakenDisconnects}
 * attributes the exception to one or to the SDK.
 *
 * @param beans the bean factory that has the other resolvers
 */
public record MistakenDisconnectResolver(ListableBeanFactory beans) implements HandlerExceptionResolver, Ordered {

    private static final Logger LOG = LoggerFactory.getLogger(MistakenDisconnectResolver.class);

    /** Follows the resolvers that only observe exceptions, such as that of Spring Boot's error page. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE + 1;
    }

    @Override
    public @Nullable ModelAndView resolveException(
            HttpServletRequest request, HttpServletResponse response, @Nullable Object handler, Exception failure) {
        if (!isMistakenForDisconnect(request, response, failure)) {
            return null;
        }
        // The later resolvers see the exception in any case, but a committed response can no longer report it. The
        // exception is then thrown below, so that the container closes the connection.
        boolean alreadyCommitted = response.isCommitted();
        ModelAndView view = delegate(request, response, handler, failure);
        if (view != null && !alreadyCommitted) {
            // Since 7.1, Spring sets this attribute and sends status 500, but still logs nothing.
            if (failure.equals(request.getAttribute(RequestDispatcher.ERROR_EXCEPTION))) {
                LOG.error("A request failed because of a broken connection", failure);
            }
            return view;
        }
        // An application's filter may catch the exception and pass it to Spring's resolver again. That resolver would
        // discard it and leave the status at 200.
        response.setStatus(HttpServletResponse.SC_INTERNAL_SERVER_ERROR);
        throw failure instanceof RuntimeException unchecked ? unchecked : new UndeclaredThrowableException(failure);
    }

    private static boolean isMistakenForDisconnect(
            HttpServletRequest request, HttpServletResponse response, Exception failure) {
        return DisconnectedClientHelper.isClientDisconnectedException(failure)
                && (isInTransactionOrSaga(request) || MistakenDisconnects.includes(failure))
                && !hasClientReallyDisconnected(response, failure);
    }

    private static boolean isInTransactionOrSaga(HttpServletRequest request) {
        return request.getHeader(Headers.TRANSACTION) != null || request.getHeader(LraHeaders.CONTEXT) != null;
    }

    /**
     * Returns whether a write to this response has failed. If this response is not committed yet, the failed write was
     * to another client, such as a subscriber of server-sent events.
     */
    private static boolean hasClientReallyDisconnected(HttpServletResponse response, Throwable failure) {
        return response.isCommitted()
                && Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                        .anyMatch(AsyncRequestNotUsableException.class::isInstance);
    }

    /**
     * Returns the result of the first later resolver that produces a response, or null if none does. An empty view with
     * an unchanged response does not count, because that is how Spring discards the exception.
     */
    private @Nullable ModelAndView delegate(
            HttpServletRequest request, HttpServletResponse response, @Nullable Object handler, Exception failure) {
        int status = response.getStatus();
        response.setContentType(null); // Lets hasChanged notice that a resolver has set one.
        for (HandlerExceptionResolver resolver : laterResolvers()) {
            ModelAndView view = resolver.resolveException(request, response, handler, failure);
            if (view != null && (!view.isEmpty() || hasChanged(response, status))) {
                return view;
            }
        }
        return null;
    }

    private static boolean hasChanged(HttpServletResponse response, int status) {
        return response.getStatus() != status || response.getContentType() != null || response.isCommitted();
    }

    /** Finds and sorts the resolvers as the {@code DispatcherServlet} does. */
    private Iterable<HandlerExceptionResolver> laterResolvers() {
        return BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, HandlerExceptionResolver.class, true, false)
                .values()
                .stream()
                .sorted(AnnotationAwareOrderComparator.INSTANCE)
                .dropWhile(resolver -> !(resolver instanceof MistakenDisconnectResolver))
                .filter(resolver -> !(resolver instanceof MistakenDisconnectResolver))
                .toList();
    }
}
