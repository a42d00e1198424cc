package io.assent.system.failure;

import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A service whose compensation needs the tenant that a filter binds. That filter can reject the next callback. */
@EnableAutoConfiguration
@Import({FilteredService.Rooms.class, FilteredService.Orders.class})
public class FilteredService {

    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
    private static final AtomicReference<Rejection> NEXT = new AtomicReference<>();

    public enum Rejection {
        NOTHING,
        NO_CONTENT,
        UNAVAILABLE,
        RATE_LIMIT,
        EXCEPTION;

        void send(HttpServletResponse response) throws IOException {
            switch (this) {
                case NOTHING -> {}
                case NO_CONTENT -> response.setStatus(204);
                case UNAVAILABLE -> response.sendError(503);
                case RATE_LIMIT -> response.sendError(429);
                case EXCEPTION -> throw new IllegalStateException("The registry of tenants is down");
            }
        }
    }

    public static void main(String[] arguments) {
        SpringApplication.run(FilteredService.class, arguments);
    }

    @Bean
    Filter tenants() {
        return (request, response, chain) -> {
            boolean callback = ((HttpServletRequest) request).getRequestURI().startsWith("/assent/");
            Rejection rejection = callback ? NEXT.getAndSet(null) : null;
            if (rejection != null) {
                rejection.send((HttpServletResponse) response);
                return;
            }
            TENANT.set("south");
            try {
                chain.doFilter(request, response);
            } finally {
                TENANT.remove();
            }
        };
    }

    static class Rooms {
        private final JdbcTemplate jdbc;

        Rooms(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
            jdbc.execute("CREATE TABLE booking (tenant VARCHAR(40))");
        }

        @SagaStep("room")
        public void book() {
            jdbc.update("INSERT INTO booking VALUES (?)", TENANT.get());
        }

        @Compensate("room")
        public void release() {
            jdbc.update("DELETE FROM booking WHERE tenant = ?", TENANT.get());
        }

        public int count() {
            return jdbc.queryForList("SELECT tenant FROM booking").size();
        }
    }

    @RestController
    static class Orders {
        private final Rooms rooms;

        Orders(Rooms rooms) {
            this.rooms = rooms;
        }

        @Saga
        @PostMapping("/orders")
        public void orderAndFail(Rejection rejection, HttpServletResponse response) {
            rooms.book();
            NEXT.set(rejection);
            response.setStatus(HttpServletResponse.SC_CONFLICT);
        }

        @GetMapping("/state")
        public String state() {
            return rooms.count() + " bookings, next rejection " + NEXT.get();
        }
    }
}
