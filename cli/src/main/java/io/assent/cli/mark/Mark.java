package io.assent.cli.mark;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A position in the log of every database server, all of which were taken in one commit pause. This is a stored format.
 *
 * @param name also the name of the restore point in each PostgreSQL server
 * @param postgres the PostgreSQL databases, which a mark in the plain format does not list
 * @param binlogs one entry for each MariaDB or MySQL server
 */
public record Mark(String name, List<Postgres> postgres, List<Binlog> binlogs) {

    /** A name is safe in PostgreSQL's configuration, and is no longer than that of a restore point. */
    static final Pattern NAME = Pattern.compile("\\w[\\w.:+-]{0,62}");

    /**
     * A PostgreSQL database.
     *
     * @param systemId the system identifier of its server, which a base backup retains
     */
    public record Postgres(String database, String address, String systemId) {

        public Postgres {
            Objects.requireNonNull(database);
            Objects.requireNonNull(systemId);
        }

        @Override
        public String toString() {
            return database + " at " + address;
        }
    }

    /**
     * A MariaDB or MySQL server.
     *
     * @param address null in the plain format
     */
    public record Binlog(@Nullable String address, LogPosition position) {

        public Binlog {
            Objects.requireNonNull(position);
        }

        @Override
        public String toString() {
            return position + (address == null ? "" : " at " + address);
        }
    }

    public Mark {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("The name of a mark is invalid");
        }
        postgres = List.copyOf(postgres);
        binlogs = List.copyOf(binlogs);
    }

    /** Describes the databases and the positions. */
    String describe() {
        return String.join(
                ", ",
                Stream.concat(postgres.stream(), binlogs.stream())
                        .map(Object::toString)
                        .toList());
    }
}
