package io.assent.participant.internal.jdbc;

import io.assent.participant.facts.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import javax.sql.XAConnection;
import javax.sql.XADataSource;
import org.springframework.jdbc.datasource.AbstractDataSource;

/** Opens XA connections for a pool that knows only JDBC: each connection is the proxy of an {@link XaSession}. */
final class XaSessionSource extends AbstractDataSource {

    private final XADataSource xaDataSource;
    private final Dialect dialect;

    XaSessionSource(XADataSource xaDataSource, Dialect dialect) {
        this.xaDataSource = xaDataSource;
        this.dialect = dialect;
    }

    @Override
    public Connection getConnection() throws SQLException {
        XAConnection opened = dialect.guard().xaConnection(xaDataSource.getXAConnection());
        try {
            return new XaSession(opened, dialect).connection();
        } catch (SQLException e) {
            opened.close();
            throw e;
        }
    }

    @Override
    public Connection getConnection(String username, String password) throws SQLException {
        throw new SQLFeatureNotSupportedException("The user of a branch is that of the XADataSource");
    }
}
