package io.assent.participant.internal.jdbc.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Properties;
import org.junit.jupiter.api.Test;

/** Tests that driver properties are escaped when they are appended to a JDBC URL. */
class JdbcUrlTest {

    @Test
    void h2ReceivesAValueWithSemicolonsAndBackslashesUnchanged() throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("init", "SET @one = 'a\\b'; SET @two = 'c'");

        try (Connection connection = DriverManager.getConnection(
                JdbcUrl.withProperties("jdbc:h2:mem:", properties, "org.h2.jdbcx.JdbcDataSource"))) {
            assertThat(Sql.text(connection, "SELECT CONCAT(@one, @two)")).contains("a\\bc");
        }
    }
}
