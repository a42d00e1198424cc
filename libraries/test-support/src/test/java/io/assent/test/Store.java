package io.assent.test;

import io.assent.participant.Branch;
import java.util.List;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** The application under test. Spring Security protects every path except {@code /sales}. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import({
    Store.Sales.class,
    Store.MailSender.class,
    RecordingPaymentHandler.class,
    Reservations.class,
    Reservations.Orders.class
})
class Store {

    @Bean
    SecurityFilterChain security(HttpSecurity http) throws Exception {
        return http.csrf(csrf -> csrf.ignoringRequestMatchers("/sales/*"))
                .authorizeHttpRequests(requests -> requests.requestMatchers("/sales/*")
                        .permitAll()
                        .anyRequest()
                        .authenticated())
                .httpBasic(Customizer.withDefaults())
                .build();
    }

    /** A collaborator for tests to replace. */
    static class MailSender {

        void send(String item) {}
    }

    @RestController
    static class Sales {

        private final JdbcClient jdbc;
        private final MailSender mail;

        Sales(JdbcClient jdbc, MailSender mail) {
            this.jdbc = jdbc;
            this.mail = mail;
        }

        /** Records a sale, and sends a mail after the commit. */
        @Branch
        @PostMapping("/sales/{item}")
        void sell(@PathVariable String item) {
            jdbc.sql("insert into sale values (?)").param(item).update();
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    mail.send(item);
                }
            });
        }

        List<String> items() {
            return jdbc.sql("select item from sale").query(String.class).list();
        }

        void clear() {
            jdbc.sql("delete from sale").update();
        }
    }
}
