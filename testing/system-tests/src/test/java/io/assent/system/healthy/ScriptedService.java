package io.assent.system.healthy;

import io.assent.participant.Branch;
import io.assent.participant.action.ActionHandler;
import io.assent.participant.action.Actions;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.initiator.LastCall;
import io.assent.participant.initiator.OptionalCall;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import io.assent.protocol.Protocol;
import java.util.Locale;
import java.util.UUID;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.RestClient;
import org.springframework.web.server.ResponseStatusException;

/** A Spring service that does the {@link Work} in its requests. The resources have its counterparts for the clients. */
@RestController
@Import({ScriptedService.Entries.class, ScriptedService.Booking.class})
@EnableAutoConfiguration(
        excludeName = {
            "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
            "org.springframework.boot.data.jpa.autoconfigure.DataJpaRepositoriesAutoConfiguration"
        })
public class ScriptedService {

    private static final String INSERT = "insert into entry values (?, ?)";

    private final Entries entries;
    private final DistributedTransactionTemplate transactions;
    private final RestClient http;

    /** The service's own database work. */
    public static class Entries {
        private final JdbcTemplate jdbc;
        private final ObjectProvider<Actions> actions;
        private final ObjectProvider<Booking> booking;

        Entries(JdbcTemplate jdbc, ObjectProvider<Actions> actions, ObjectProvider<Booking> booking) {
            this.jdbc = jdbc;
            this.actions = actions;
            this.booking = booking;
        }

        @Branch(readOnly = true)
        public void read() {
            jdbc.queryForList("select id from entry limit 1");
        }

        @Transactional
        public void write(Work work) {
            if (work.kind() == Work.Kind.ACTION) {
                actions.getObject().run(booking.getObject(), work.id());
            } else if (work.kind() == Work.Kind.QUERY) {
                read();
            } else {
                jdbc.update(INSERT, work.id(), work.kind().name());
            }
        }

        @SagaStep(value = "entry", key = "#id")
        public void step(String id) {
            jdbc.update(INSERT, id, "STEP");
        }

        @Compensate("entry")
        public void compensate(String id) {
            jdbc.update(INSERT, id, "COMPENSATED");
        }
    }

    /** Only one service has actions, because they rule out a one-phase commit. */
    @ConditionalOnBooleanProperty("scripted.actions")
    public static class Booking implements ActionHandler<String, String> {
        private final JdbcTemplate jdbc;

        Booking(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @Override
        public String reserve(UUID action, String id) {
            return "ACTION";
        }

        @Override
        public void confirm(UUID action, String id, String result) {
            jdbc.update(INSERT + " on conflict do nothing", id, result);
        }

        @Override
        public void cancel(UUID action, String id) {
            jdbc.update(INSERT + " on conflict do nothing", id, "CANCELLED");
        }
    }

    ScriptedService(Entries entries, DistributedTransactionTemplate transactions, RestClient.Builder http) {
        this.entries = entries;
        this.transactions = transactions;
        this.http = http.build();
    }

    public static void main(String[] arguments) {
        SpringApplication.run(ScriptedService.class, arguments);
    }

    @GetMapping("/health")
    public void health() {}

    @PostMapping("/transactions")
    public void transaction(@RequestBody Work.Order order) {
        Work work = order.work();
        transactions
                .withProtocol(Protocol.valueOf(order.protocol()))
                .withIdempotencyKey(order.keyed() ? work.id() : null)
                .executeWithoutResult(context -> {
                    if (work.kind() == Work.Kind.READ) {
                        entries.read();
                    } else if (work.kind() != Work.Kind.NONE) {
                        entries.write(work);
                    }
                    work.calls().forEach(this::call);
                });
    }

    @Saga
    @PostMapping("/sagas")
    public void saga(@RequestBody Work.Order order) {
        step(order.work());
    }

    @GetMapping("/read")
    public void read() {
        entries.read();
    }

    @Branch
    @Transactional
    @PostMapping({"/query", "/write", "/decline", "/action"})
    public void write(@RequestBody Work work) {
        entries.write(work);
        if (work.kind() == Work.Kind.DECLINE) {
            throw new ResponseStatusException(HttpStatus.UNPROCESSABLE_CONTENT);
        }
        work.calls().forEach(this::call);
    }

    @PostMapping("/step")
    public void step(@RequestBody Work work) {
        entries.step(work.id());
        work.calls().forEach(this::call);
    }

    private void call(Work work) {
        String url = work.url() + "/" + work.kind().name().toLowerCase(Locale.ROOT);
        RestClient.RequestHeadersSpec<?> request = work.kind() == Work.Kind.READ
                ? http.get().uri(url)
                : http.post().uri(url).body(work);
        try {
            request.headers(headers -> mark(headers, work)).retrieve().toBodilessEntity();
        } catch (HttpClientErrorException e) {
            if (work.kind() != Work.Kind.DECLINE || e.getStatusCode().value() != 422) {
                throw e;
            }
        }
    }

    private static void mark(HttpHeaders headers, Work work) {
        if (work.last()) {
            LastCall.mark(headers);
        }
        if (work.optional()) {
            OptionalCall.mark(headers);
        }
    }

    /** Returns the causes of a failure, which each caller includes in its own. */
    @ExceptionHandler
    public ResponseEntity<String> report(RuntimeException failure) {
        StringBuilder causes = new StringBuilder();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            causes.append(cause).append("; ");
        }
        int status = failure instanceof ResponseStatusException declined
                ? declined.getStatusCode().value()
                : 500;
        return ResponseEntity.status(status).body(causes.toString());
    }
}
