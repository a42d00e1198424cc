package io.assent.system.compliance;

import io.assent.participant.Branch;
import java.sql.Connection;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** The compliance kit's counter service on the SDK and PostgreSQL. */
@RestController
@EnableAutoConfiguration(
        excludeName = {
            "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
            "org.springframework.boot.data.jpa.autoconfigure.DataJpaRepositoriesAutoConfiguration"
        })
public class SdkCounter {

    private final JdbcTemplate jdbc;

    public record Addition(int amount, @Nullable String fault) {}

    SdkCounter(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
        jdbc.execute("create table if not exists counter (name text primary key, value integer not null)");
    }

    public static void main(String[] arguments) {
        SpringApplication.run(SdkCounter.class, arguments);
    }

    @GetMapping("/counters/{name}")
    public Map<String, Object> read(@PathVariable String name) {
        return jdbc.queryForMap("select coalesce(max(value), 0) as value from counter where name = ?", name);
    }

    @Branch
    @PostMapping("/counters/{name}/add")
    public void add(@PathVariable String name, @RequestBody Addition addition) {
        jdbc.update(
                "insert into counter values (?, ?) on conflict (name) do update set value = counter.value +"
                        + " excluded.value",
                name,
                addition.amount());
        if ("fail".equals(addition.fault())) {
            throw new IllegalStateException("The caller asked for a failure");
        }
        try {
            if ("catch-error".equals(addition.fault())) {
                jdbc.execute("select 1 / 0");
            } else if ("commit".equals(addition.fault())) {
                jdbc.execute((Connection connection) -> {
                    connection.commit();
                    return true;
                });
            }
        } catch (RuntimeException _) {
            // The kit asks the handler to swallow the error.
        }
    }
}
