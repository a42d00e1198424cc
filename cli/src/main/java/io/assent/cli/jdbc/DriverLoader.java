package io.assent.cli.jdbc;

import io.assent.cli.database.DatabaseUrl;
import io.assent.cli.database.Driver;
import io.assent.cli.dev.ServerJars;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Text;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Connects to a database with a JDBC driver from another jar. The tool bundles no driver, because two of them are under
 * GNU licences. By default, it borrows the resolver's.
 */
final class DriverLoader {

    private final List<Path> jars;
    private final Map<Driver, java.sql.Driver> loaded = new EnumMap<>(Driver.class);

    /** Creates a loader for the jars of a driver and its plug-ins, or without jars for the resolver's drivers. */
    DriverLoader(List<Path> jars) {
        this.jars = jars;
    }

    /**
     * Opens a connection. The driver stays loaded until the tool exits.
     *
     * @param timeout the limit for connecting, and for each response
     */
    Connection connect(DatabaseUrl url, Duration timeout) throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("user", url.credentials().user());
        Optional.ofNullable(url.credentials().password()).ifPresent(value -> properties.setProperty("password", value));
        long limit = url.driver() == Driver.POSTGRESQL ? Math.max(1, timeout.toSeconds()) : timeout.toMillis();
        properties.setProperty("connectTimeout", Long.toString(limit));
        properties.setProperty("socketTimeout", Long.toString(limit));
        // This driver would log to standard output, where the result goes.
        System.setProperty("mariadb.logging.disable", "true");
        return loaded.computeIfAbsent(url.driver(), this::load).connect(url.jdbcUrl(), properties);
    }

    private java.sql.Driver load(Driver driver) {
        try {
            List<URL> urls = new ArrayList<>();
            for (Path jar : jars.isEmpty() ? List.of(extract(driver)) : jars) {
                urls.add(jar.toRealPath().toUri().toURL());
            }
            return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())
                    .loadClass(driver.className())
                    .asSubclass(java.sql.Driver.class)
                    .getConstructor()
                    .newInstance();
        } catch (IOException | URISyntaxException | ReflectiveOperationException e) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "The JDBC driver cannot be loaded (%s). Put assent-resolver.jar beside assent.jar, or name the jar of %s in --driver."
                            .formatted(Text.cause(e), driver.className()));
        }
    }

    private static Path extract(Driver driver) throws IOException, URISyntaxException {
        Path resolver = ServerJars.ofThisTool()
                .search("resolver")
                .orElseThrow(() -> new IOException("assent-resolver.jar was not found"));
        try (ZipFile archive = new ZipFile(resolver.toFile())) {
            ZipEntry entry = archive.stream()
                    .filter(each -> each.getName().startsWith("BOOT-INF/lib/" + driver.artifact() + "-"))
                    .findFirst()
                    .orElseThrow(() -> new IOException(resolver + " does not contain it"));
            Path copy = Files.createTempFile("assent-driver", ".jar");
            copy.toFile().deleteOnExit();
            return Files.write(copy, archive.getInputStream(entry).readAllBytes());
        }
    }
}
