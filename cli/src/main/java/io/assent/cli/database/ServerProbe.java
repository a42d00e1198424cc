package io.assent.cli.database;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;

/** Checks that a database server is reachable, and finds out which driver it needs. */
public final class ServerProbe {

    private static final int TIMEOUT_MILLIS = 10_000;
    private static final int HEADER_BYTES = 4;

    private ServerProbe() {}

    /** Returns a participant's URL with the driver for its server, because {@code mysql://} may lead to MariaDB. */
    public static DatabaseUrl check(String participant, DatabaseUrl url) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(url.host(), url.port()), TIMEOUT_MILLIS);
            if (url.driver() == Driver.POSTGRESQL || url.jdbc()) {
                return url;
            }
            socket.setSoTimeout(TIMEOUT_MILLIS);
            Driver driver = readGreeting(socket.getInputStream()).contains("MariaDB") ? Driver.MARIADB : Driver.MYSQL;
            return url.withDriver(driver);
        } catch (IllegalArgumentException e) {
            throw new CommandException(
                    ExitCode.USAGE, "The database URL of \"%s\" %s".formatted(participant, e.getMessage()));
        } catch (IOException e) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "The database server of \"%s\" does not respond at %s (%s). Start it, or correct the host and the port in the URL."
                            .formatted(
                                    participant,
                                    url.address(),
                                    e instanceof UnknownHostException ? "unknown host" : e.getMessage()));
        }
    }

    /** Reads the start of the server's first packet, which has its version. The header starts with the length. */
    private static String readGreeting(InputStream server) throws IOException {
        byte[] header = server.readNBytes(HEADER_BYTES);
        if (header.length < HEADER_BYTES) {
            throw new IOException("it closed the connection");
        }
        return new String(server.readNBytes(Byte.toUnsignedInt(header[0])), StandardCharsets.ISO_8859_1);
    }
}
