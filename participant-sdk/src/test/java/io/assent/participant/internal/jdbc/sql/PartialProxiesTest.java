package io.assent.participant.internal.jdbc.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLSyntaxErrorException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests proxies of H2's statements that intercept only {@code execute}. */
class PartialProxiesTest {

    private final PartialProxies proxies =
            new PartialProxies(method -> method.getName().equals("execute"));
    private final List<Object> intercepted = new ArrayList<>();

    private Statement proxyOf(Statement target) {
        return proxies.of(Statement.class, target, (proxy, method, args) -> {
            intercepted.add(args[0]);
            return JdbcProxies.forward(target, method, args);
        });
    }

    @Test
    void interceptsOnlyTheSelectedMethodsAndKeepsTheDriversExceptions() throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
                Statement target = connection.createStatement()) {
            Statement proxy = proxyOf(target);

            proxy.setLargeMaxRows(7); // A default method, which the driver overrides.
            assertThatThrownBy(() -> proxy.execute("first")).isInstanceOf(SQLSyntaxErrorException.class);
            assertThatThrownBy(() -> proxy.executeQuery("second")).isInstanceOf(SQLSyntaxErrorException.class);

            assertThat(target.getMaxRows()).isEqualTo(7);
            assertThat(intercepted).containsExactly("first");
        }
    }

    @Test
    void eachProxyHasItsOwnTargetAndIdentity() throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
                Statement first = connection.createStatement();
                Statement second = connection.createStatement()) {
            Statement proxy = proxyOf(first);
            proxyOf(second).close();

            assertThat(second.isClosed()).isTrue();
            assertThat(proxy.isClosed()).isFalse();
            assertThat(proxy).hasToString(first.toString()).isNotIn(first, proxyOf(first));
        }
    }
}
