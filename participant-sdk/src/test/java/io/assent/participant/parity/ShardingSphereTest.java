package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import io.assent.protocol.SystemTest;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import javax.sql.DataSource;
import org.apache.shardingsphere.driver.jdbc.core.connection.ShardingSphereConnection;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Tests the startup error for a sharded data source, and its remedy. */
@SystemTest
class ShardingSphereTest {

    static class Shards extends DriverManagerDataSource {
        Shards() {
            super(newDatabase());
        }

        @Override
        public Connection getConnection() throws SQLException {
            Connection shard = super.getConnection();
            return JdbcProxies.of(
                    ShardingSphereConnection.class,
                    shard,
                    (proxy, method, args) -> method.getName().equals("isWrapperFor")
                            ? ((Class<?>) args[0]).isInstance(proxy)
                            : JdbcProxies.forward(shard, method, args));
        }
    }

    private final WebApplicationContextRunner runner =
            JdbcService.runner().withBean("shards", DataSource.class, Shards::new);

    private static String newDatabase() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    }

    @Test
    void startupErrorNamesShardingSphere() {
        runner.run(application -> assertThat(application)
                .getFailure()
                .rootCause()
                .hasMessageContaining("uses ShardingSphere, which is not supported"));
    }

    @Test
    void anotherDatabaseTakesPartWhileTheShardsAcceptOnlyOtherWork() {
        HikariDataSource plain = new HikariDataSource();
        plain.setJdbcUrl(newDatabase());
        runner.withBean("plain", DataSource.class, () -> plain, bean -> bean.setPrimary(true))
                .withPropertyValues("assent.participant.data-source=plain")
                .run(application -> {
                    JdbcService service = JdbcService.of(application);
                    JdbcTemplate shards = new JdbcTemplate(application.getBean("shards", DataSource.class));
                    shards.execute("CREATE TABLE item (id INT)");

                    JdbcService.assertCommitsAndRollsBack(service);
                    shards.update("INSERT INTO item VALUES (1)");
                    assertThatThrownBy(() -> service.inBranch(() -> shards.update("INSERT INTO item VALUES (2)")))
                            .isInstanceOf(WorkOutsideBranchException.class);

                    assertThat(shards.queryForList("SELECT id FROM item", Integer.class))
                            .containsExactly(1);
                });
    }
}
