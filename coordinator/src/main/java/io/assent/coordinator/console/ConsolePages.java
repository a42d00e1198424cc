package io.assent.coordinator.console;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.http.CacheControl;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Controller;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.ResourceHandlerRegistry;
import org.springframework.web.servlet.config.annotation.ViewControllerRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;
import org.webjars.WebJarVersionLocator;

/**
 * Serves the console's static files from the classpath under {@code /console/}, and the chart library from its WebJar
 * under {@code /console/uplot/}. Security headers prevent the browser from loading or running anything else.
 */
@Controller
final class ConsolePages implements HandlerInterceptor, WebMvcConfigurer {

    private static final String ALL = "/console/**";

    /** The Content Security Policy. The last two directives stop scripts from turning strings into HTML. */
    private static final String POLICY = String.join(
            "; ",
            "default-src 'none'",
            "script-src 'self'",
            "style-src 'self'",
            "img-src 'self'",
            "connect-src 'self'",
            "base-uri 'none'",
            "form-action 'none'",
            "frame-ancestors 'none'",
            "require-trusted-types-for 'script'",
            "trusted-types 'none'");

    /**
     * Redirects to {@code /console/}, against which the files resolve their relative links. The location is relative so
     * that it also works behind a proxy that rewrites the path.
     */
    @GetMapping("/console")
    ResponseEntity<Void> addSlash() {
        return ResponseEntity.status(HttpStatus.FOUND)
                .header(HttpHeaders.LOCATION, "console/")
                .build();
    }

    @Override
    public void addViewControllers(ViewControllerRegistry registry) {
        registry.addViewController("/console/").setViewName("forward:/console/index.html");
    }

    /** Serves the files with revalidation on every request, because files of different versions are incompatible. */
    @Override
    public void addResourceHandlers(ResourceHandlerRegistry registry) {
        registry.addResourceHandler(ALL)
                .addResourceLocations("classpath:/console/")
                .setCacheControl(CacheControl.noCache());
        String chartLibrary = new WebJarVersionLocator().fullPath("uplot", "dist/");
        if (chartLibrary != null) {
            registry.addResourceHandler("/console/uplot/**")
                    .addResourceLocations("classpath:/" + chartLibrary)
                    .setCacheControl(CacheControl.noCache());
        }
    }

    @Override
    public void addInterceptors(InterceptorRegistry registry) {
        registry.addInterceptor(this).addPathPatterns(ALL);
    }

    @Override
    public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
        response.setHeader("Content-Security-Policy", POLICY);
        response.setHeader("X-Content-Type-Options", "nosniff");
        response.setHeader("Referrer-Policy", "no-referrer");
        return true;
    }
}
