package io.assent.coordinator.rest.admission;

import io.assent.coordinator.rest.FastPathFilter;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.LraPaths;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpFilter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;
import org.springframework.util.PatternMatchUtils;

/**
 * Rejects a request to the REST API for which the {@link HeapBudget} has no room, and releases what the others reserve.
 * A request without a permit could occupy its reserved slot for a long time. Health probes, metrics and static files
 * never wait for anything, and are served.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE + 5)
final class PermitFilter extends HttpFilter {

    private static final String[] API_PATHS = {ApiPaths.BASE + "/*", LraPaths.BASE + "/*"};

    /** The requests that wait for participants. */
    private static final String[] WAITING_PATHS = {
        ApiPaths.TRANSACTIONS + "/*/commit", ApiPaths.BATCH, LraPaths.BASE + "/*close", LraPaths.BASE + "/*cancel"
    };

    private final transient Admission admission;

    PermitFilter(Admission admission) {
        this.admission = admission;
    }

    @Override
    protected void doFilter(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        String path = request.getServletPath();
        boolean rejected = admission.lacksPermit()
                ? PatternMatchUtils.simpleMatch(API_PATHS, path)
                : !admission.mayWait() && PatternMatchUtils.simpleMatch(WAITING_PATHS, path);
        if (rejected) {
            FastPathFilter.reject(Admission.NO_MEMORY, request, response);
            return;
        }
        try {
            chain.doFilter(request, response);
        } finally {
            admission.releaseReserved();
        }
    }
}
