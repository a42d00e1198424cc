package io.assent.participant.internal.jdbc.dialect;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;
import org.springframework.core.io.support.SpringFactoriesLoader;

/** Selects a dialect from the built-in ones and those that third parties have registered. */
public final class DialectSelector {

    private DialectSelector() {}

    /**
     * Returns a new dialect for the connection's database. The whole service must share this instance and its guard.
     *
     * @throws StartupRefusedException if no dialect supports the database
     */
    public static Dialect of(Connection connection) throws SQLException {
        List<Dialect> known = SpringFactoriesLoader.forDefaultResourceLocation().load(Dialect.class);
        DatabaseMetaData database = connection.getMetaData();
        for (Dialect dialect : known) {
            if (dialect.isFor(database)) {
                return dialect;
            }
        }
        throw new StartupRefusedException(
                "The SDK has no dialect for the database " + database.getDatabaseProductName() + ".",
                "Use a supported database: "
                        + known.stream().map(Dialect::versions).sorted().collect(Collectors.joining(", "))
                        + ". Alternatively, add an implementation of " + Dialect.class.getName() + ".");
    }
}
