package io.assent.cli.jdbc;

import io.assent.cli.database.DatabaseUrl;
import io.assent.cli.database.ServerProbe;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Opens the sessions of a command, and closes them together. */
public final class SessionGroup implements AutoCloseable {

    private final DriverLoader drivers;
    private final Duration timeout;
    private final List<Session> sessions = new ArrayList<>();

    SessionGroup(List<Path> drivers, Duration timeout) {
        this.drivers = new DriverLoader(drivers);
        this.timeout = timeout;
    }

    /** Opens a session for the participant's tables in a schema, or in that of the connection if it is null. */
    public Session open(DatabaseUrl url, @Nullable String schema) throws SQLException {
        Session session = new Session(url, drivers.connect(url, timeout), schema);
        sessions.add(session);
        return session;
    }

    /** Opens a session for each of the databases, which must differ, or ends the command. */
    public List<Session> openAll(List<DatabaseUrl> urls) {
        Set<String> names = new HashSet<>();
        for (DatabaseUrl url : urls) {
            if (!names.add(url.toString())) {
                throw new CommandException(ExitCode.USAGE, "The database " + url + " is named twice. Name it once.");
            }
        }
        return urls.stream().map(this::open).toList();
    }

    /** Opens a session, or ends the command. */
    public Session open(DatabaseUrl url) {
        try {
            return open(ServerProbe.check(url.database(), url), null);
        } catch (SQLException e) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "Cannot connect to the database %s (%s). Check its URL, and that the server has finished starting."
                            .formatted(url, Session.describe(e)));
        }
    }

    /** Returns the sessions of each MariaDB or MySQL server, whose databases share one log, in their given order. */
    public static List<List<Session>> byBinaryLog(List<Session> sessions) {
        return List.copyOf(sessions.stream()
                .filter(session -> !session.isPostgres())
                .collect(Collectors.groupingBy(
                        session -> session.url().address(), LinkedHashMap::new, Collectors.toList()))
                .values());
    }

    @Override
    public void close() {
        sessions.forEach(Session::close);
    }
}
