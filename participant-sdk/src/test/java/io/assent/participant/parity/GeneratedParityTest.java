package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.parity.Program.Library;
import io.assent.participant.parity.ProgramRunner.Form;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.SystemTest;
import jakarta.persistence.EntityManagerFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.jdbc.repository.config.AbstractJdbcConfiguration;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

/**
 * Tests that random programs read and store the same rows in a distributed transaction as under {@code @Transactional},
 * or are rejected as documented, and that they leave their thread usable.
 */
class GeneratedParityTest {

    private static final List<Form> FORMS = List.of(Form.BRANCH, Form.TRANSACTIONAL_INITIATOR, Form.BARE_INITIATOR);
    private static final int MAX_REPORTED_FAULTS = 5;

    /** Replaces the JDBC transaction manager with that of JPA. */
    static class Jpa {

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(dataSource);
            factory.setManagedTypes(PersistenceManagedTypes.of());
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    @Test
    @SystemTest
    void programsMatchTransactionalOnH2() {
        compare(Arrangement::newH2Database, 1_200);
    }

    @Test
    @SystemTest
    void programsMatchTransactionalOnPostgresAndMariaDb() {
        compare(DatabaseServer.postgres()::newDatabase, 300);
        compare(DatabaseServer.mariaDb()::newDatabase, 300);
    }

    @Test
    @FullTierTest
    @Timeout(value = 90, unit = TimeUnit.MINUTES)
    void manyProgramsMatchTransactionalOnH2PostgresAndMariaDb() {
        compare(Arrangement::newH2Database, 100_000);
        compare(DatabaseServer.postgres()::newDatabase, 10_000);
        compare(DatabaseServer.mariaDb()::newDatabase, 10_000);
    }

    /** Divides the programs among all combinations of an arrangement and a transaction manager. */
    private static void compare(Supplier<String> databases, int programs) {
        List<Arrangement> arrangements = List.of(Arrangement.values());
        int setups = 2 * arrangements.size();
        List<String> faults = new ArrayList<>();
        for (int setup = 0; setup < setups; setup++) {
            Arrangement arrangement = arrangements.get(setup / 2);
            boolean jpa = setup % 2 == 1;
            int[] seeds = IntStream.iterate(setup, seed -> seed < programs, seed -> seed + setups)
                    .toArray();
            WebApplicationContextRunner runner = arrangement
                    .runner(databases.get())
                    .withUserConfiguration(AbstractJdbcConfiguration.class, DataAccess.class, ProgramRunner.class);
            (jpa ? runner.withUserConfiguration(Jpa.class) : runner)
                    .run(application -> findFaults(application, seeds)
                            .forEach(fault -> faults.add(arrangement + (jpa ? ", JPA, " : ", JDBC, ") + fault)));
        }
        assertThat(faults).withFailMessage(() -> String.join("\n", faults)).isEmpty();
    }

    private static List<String> findFaults(ApplicationContext application, int[] seeds) {
        ProgramRunner runner = application.getBean(ProgramRunner.class);
        List<Library> libraries = application.getBean(DataAccess.class).libraries();
        List<String> faults = new ArrayList<>();
        for (int index = 0; index < seeds.length && faults.size() < MAX_REPORTED_FAULTS; index++) {
            Form form = FORMS.get(index % FORMS.size());
            Program program = new ProgramGenerator(seeds[index], libraries).generate(form == Form.BARE_INITIATOR);
            if (runner.findFault(program, form).isPresent()) {
                Program shortest = program.shrink(
                        shorter -> runner.findFault(shorter, form).isPresent());
                faults.add("%s, seed %d: %s: %s"
                        .formatted(form, seeds[index], shortest, runner.findFault(shortest, form)));
            }
        }
        if (faults.isEmpty()) {
            assertThat(runner.rejections()).as("rejected programs").isLessThan(seeds.length * 3 / 10);
        }
        return faults;
    }
}
