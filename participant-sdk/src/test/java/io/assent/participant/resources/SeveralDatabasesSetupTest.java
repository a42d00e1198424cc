package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.LocalBranches;
import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.TransactionId;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Query;
import jakarta.persistence.Table;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.security.web.DefaultSecurityFilterChain;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Several databases with JPA, with Spring Security, and after a crash. */
class SeveralDatabasesSetupTest {

    @Entity
    @Table(name = "item")
    static class Item {

        @Id
        private String id = UUID.randomUUID().toString();
    }

    static class Jpa {

        private static LocalContainerEntityManagerFactoryBean factory(DataSource dataSource) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Item.class.getName()));
            return factory;
        }

        @Bean
        LocalContainerEntityManagerFactoryBean shopEntities(DataSource dataSource) {
            return factory(dataSource);
        }

        @Bean(defaultCandidate = false)
        LocalContainerEntityManagerFactoryBean stockEntities(@Qualifier("stockDataSource") DataSource dataSource) {
            return factory(dataSource);
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }

        @Bean(defaultCandidate = false)
        JpaTransactionManager stockJpa(@Qualifier("stockEntities") EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    static class Secured {

        @Bean
        SecurityFilterChain applicationChain() {
            return new DefaultSecurityFilterChain(request -> true);
        }
    }

    private static List<Integer> rows(RunningService service) {
        return Stream.of(service.shop(), service.stock())
                .map(jdbc -> jdbc.queryForList("SELECT id FROM item").size())
                .toList();
    }

    private static Runnable persistIn(RunningService service, String factory) {
        EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(
                service.context().getBean(factory, EntityManagerFactory.class));
        return () -> entities.persist(new Item());
    }

    @Test
    void twoPersistenceUnitsCommitTogether() {
        try (RunningService service = new RunningService(
                List.of(Jpa.class), "assent.participant.databases.stock.transaction-manager=stockJpa")) {
            Runnable sell = persistIn(service, "shopEntities");
            Runnable ship = persistIn(service, "stockEntities");
            TransactionTemplate stock =
                    new TransactionTemplate(service.context().getBean("stockJpa", PlatformTransactionManager.class));
            Runnable both = () -> service.work().shop(() -> {
                sell.run();
                stock.executeWithoutResult(status -> ship.run());
                sell.run();
            });

            service.abort(both);
            assertThat(rows(service)).containsExactly(0, 0);
            service.commit(both);
            assertThat(rows(service)).containsExactly(2, 1);

            assertThatThrownBy(() -> service.commit(() -> service.work().shop(ship)))
                    .as("an entity of the other unit would never be flushed")
                    .isInstanceOf(WorkOutsideBranchException.class);

            TransactionTemplate readShop = new TransactionTemplate(service.bean(PlatformTransactionManager.class));
            readShop.setReadOnly(true);
            service.commit(
                    () -> readShop.executeWithoutResult(outer -> stock.executeWithoutResult(inner -> ship.run())));
            assertThat(rows(service)).containsExactly(2, 2);
        }
    }

    @Test
    void theRequestsPersistenceContextServesUnitsInsideAnotherDatabasesBranch() {
        try (RunningService service = new RunningService(List.of(Jpa.class))) {
            EntityManagerFactory factory = service.bean(EntityManagerFactory.class);
            Runnable sell = persistIn(service, "shopEntities");

            service.call(() -> {
                        // As Open Session in View does.
                        try (EntityManager entities = factory.createEntityManager()) {
                            TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(entities));
                            Query items = entities.createNativeQuery("SELECT id FROM item");
                            assertThat(items.getResultList().size()).isZero();
                            service.work().stockBranch(() -> {
                                service.work().shop(sell);
                                service.work().shopBranch(sell);
                                service.work().shop(sell);
                            });
                            assertThat(items.getResultList().size()).isEqualTo(3);
                        } finally {
                            TransactionSynchronizationManager.unbindResource(factory);
                        }
                    })
                    .commit();

            assertThat(rows(service)).containsExactly(3, 0);
        }
    }

    @Test
    void springSecurityExemptsOnlyTheEndpointsOfParticipants() {
        try (RunningService service = new RunningService(List.of(Secured.class))) {
            SecurityFilterChain chain = service.context().getBean("assentEndpointSecurity", SecurityFilterChain.class);
            Predicate<String> isExempt = suffix -> {
                MockHttpServletRequest request = new MockHttpServletRequest();
                request.setServletPath("/assent/v1/branches" + suffix);
                return chain.matches(request);
            };

            assertThat(isExempt).accepts("", "/stock").rejects("/other");
        }
    }

    @Test
    void eachDatabaseRecoversItsOwnBranch(@TempDir Path directory) {
        String[] settings = {
            "spring.datasource.url=jdbc:h2:file:" + directory.resolve("shop"),
            "stock.jdbc-url=jdbc:h2:file:" + directory.resolve("stock"),
            "assent.participant.lookup.after=10ms"
        };
        TransactionId transaction;
        try (RunningService crashed = new RunningService(List.of(), settings)) {
            transaction = crashed.call(() -> {
                        crashed.work().shopBranch(() -> crashed.shop().update("INSERT INTO item VALUES ('a')"));
                        crashed.work().stockBranch(() -> crashed.stock().update("INSERT INTO item VALUES ('a')"));
                        crashed.bean(LocalBranches.class).prepare(TransactionContext.current());
                    })
                    .transaction();
            List.of(crashed.shop(), crashed.stock()).forEach(SeveralDatabasesSetupTest::crash);
        }

        try (RunningService restarted = new RunningService(List.of(), settings)) {
            assertThat(rows(restarted)).containsExactly(0, 0);
            // The coordinator records the outcome, but sends no message.
            new RunningService.Call(transaction, List.of(), restarted.bean(CoordinatorClient.class)).commit();

            RunningService.soon().until(() -> rows(restarted), List.of(1, 1)::equals);
        }
    }

    private static void crash(JdbcTemplate database) {
        HikariDataSource pool = (HikariDataSource) database.getDataSource();
        try (Statement statement = DatabaseServer.connect(pool.getJdbcUrl()).createStatement()) {
            statement.execute("SHUTDOWN IMMEDIATELY");
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }
}
