package io.assent.participant.internal.jdbc.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.participant.internal.jdbc.dialect.DialectSelector;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.parity.InProcessCoordinator;
import io.assent.participant.server.DatabaseServer;
import io.assent.participant.server.Replication;
import io.assent.protocol.SystemTest;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.XAConnection;
import javax.sql.XADataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mariadb.jdbc.MariaDbDataSource;
import org.postgresql.xa.PGXADataSource;

/** Tests how a session is ended from another thread, on real servers. */
@SystemTest
@Tag("P15")
class XaSessionDisconnectTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static XaSession open(String url, AtomicReference<XADataSource> address) throws SQLException {
        try (Connection connection = DatabaseServer.connect(url)) {
            XaSession session =
                    XaSession.of(new XaSessionSource(address::get, DialectSelector.of(connection), List.of(), TIMEOUT)
                            .getConnection());
            session.assignTo(new BranchPermit(InProcessCoordinator.issue(), 0));
            return session;
        }
    }

    @Test
    void sessionEndsAlthoughTheDriverThrowsAnUncheckedException() throws SQLException {
        String url = DatabaseServer.postgres().newDatabase();
        PGXADataSource driver = new PGXADataSource() {
            @Override
            public XAConnection getXAConnection() throws SQLException {
                return withBrokenAbort(super.getXAConnection(DatabaseServer.USER, DatabaseServer.PASSWORD));
            }
        };
        driver.setUrl(url);
        XaSession session = open(url, new AtomicReference<>(driver));
        Sql.execute(session.connection(), "SELECT pg_advisory_lock(1)");

        session.disconnect();

        try (Connection other = DatabaseServer.connect(url)) {
            await().atMost(TIMEOUT).until(() -> Sql.number(other, "SELECT pg_try_advisory_lock(1)::int") == 1);
        }
    }

    private static XAConnection withBrokenAbort(XAConnection real) throws SQLException {
        Connection handle = real.getConnection();
        Connection broken = JdbcProxies.of(Connection.class, handle, (proxy, method, args) -> {
            if (method.getName().equals("abort")) {
                throw new SecurityException("checking permissions is not supported");
            }
            return JdbcProxies.forward(handle, method, args);
        });
        return JdbcProxies.of(
                XAConnection.class,
                real,
                (proxy, method, args) ->
                        method.getName().equals("getConnection") ? broken : JdbcProxies.forward(real, method, args));
    }

    private static XADataSource mariaDb(String url) throws SQLException {
        MariaDbDataSource dataSource = new MariaDbDataSource(url);
        dataSource.setUser(DatabaseServer.USER);
        dataSource.setPassword(DatabaseServer.PASSWORD);
        return dataSource;
    }

    @Test
    void cancellationIsSentOnlyWhileTheAddressLeadsToTheSessionsServer() throws SQLException {
        String url = DatabaseServer.mariaDb().newDatabase();
        AtomicReference<XADataSource> address = new AtomicReference<>(mariaDb(url));
        XaSession session = open(url, address);
        assertThat(session.canCancel()).isTrue();

        try (Replication successor = new Replication.MariaDb()) {
            address.set(mariaDb(successor.primary().newDatabase()));
            assertThat(session.canCancel()).isFalse();
        }
        assertThat(session.canCancel()).isFalse();

        session.disconnect();
        assertThatThrownBy(() -> Sql.execute(session.connection(), "SELECT 1")).isInstanceOf(SQLException.class);
    }
}
