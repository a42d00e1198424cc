package io.assent.coordinator.saga.api;

import io.assent.coordinator.rest.FastPathFilter;
import io.assent.coordinator.security.LraProperties;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpFilter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.HttpMethod;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.util.StringUtils;

/**
 * Dispatches start, join, close and cancel requests directly to their controller, as {@link FastPathFilter} does for
 * transactions. A request with a form or an unusual path goes through Spring MVC, with the same result.
 */
final class LraFastPath extends HttpFilter {

    private static final long serialVersionUID = 1;
    private static final String START = LraProperties.PATH + "/start";
    private static final String SAGA = LraProperties.PATH + "/{id}";
    private static final Pattern OF_SAGA =
            Pattern.compile(LraProperties.PATH + "/([0-9a-f-]++)(|/close|/strict-close|/cancel)");

    private final transient LraController controller;

    /** Registers the filter for the LRA routes only, and only while they are on. */
    @Configuration(proxyBeanMethods = false)
    static class Registration {

        @Bean
        FilterRegistrationBean<LraFastPath> lraFastPath(LraController controller, LraProperties properties) {
            FilterRegistrationBean<LraFastPath> filter = new FilterRegistrationBean<>(new LraFastPath(controller));
            filter.addUrlPatterns(LraProperties.PATH + "/*");
            filter.setOrder(FastPathFilter.ORDER);
            filter.setEnabled(properties.url() != null);
            return filter;
        }
    }

    private LraFastPath(LraController controller) {
        this.controller = controller;
    }

    @Override
    protected void doFilter(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        String path = request.getRequestURI();
        Matcher saga = OF_SAGA.matcher(path);
        if (StringUtils.startsWithIgnoreCase(request.getContentType(), MediaType.APPLICATION_FORM_URLENCODED_VALUE)) {
            chain.doFilter(request, response);
        } else if (HttpMethod.POST.matches(request.getMethod()) && path.equals(START)) {
            FastPathFilter.respond(START, () -> controller.start(request), request, response);
        } else if (HttpMethod.PUT.matches(request.getMethod()) && saga.matches()) {
            FastPathFilter.respond(
                    SAGA + saga.group(2), () -> dispatch(saga.group(1), saga.group(2), request), request, response);
        } else {
            chain.doFilter(request, response);
        }
    }

    private ResponseEntity<?> dispatch(String id, String action, HttpServletRequest request) {
        return switch (action) {
            case "/close" -> controller.close(id, request);
            case "/strict-close" -> controller.closeStrictly(id, request);
            case "/cancel" -> controller.cancel(id, request);
            default -> controller.put(id, request);
        };
    }
}
