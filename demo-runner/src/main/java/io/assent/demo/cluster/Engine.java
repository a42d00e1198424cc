package io.assent.demo.cluster;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** The database engines that a bank supports. Each except H2, the default, is also a Spring profile of the bank. */
public enum Engine {
    H2("select * from information_schema.in_doubt"),
    POSTGRES("select * from pg_prepared_xacts"),
    MARIADB("xa recover");

    private final String inDoubtQuery;

    Engine(String inDoubtQuery) {
        this.inDoubtQuery = inDoubtQuery;
    }

    /** Returns the query that lists prepared branches, one row each. */
    String inDoubtQuery() {
        return inDoubtQuery;
    }

    /** Returns the name used on the command line and for the profile. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }

    static Engine named(String name) {
        return Arrays.stream(values())
                .filter(engine -> engine.toString().equals(name))
                .findFirst()
                .orElseThrow(() -> new DemoException("--database: " + name + " is not supported. Use "
                        + Arrays.stream(values()).map(Engine::toString).collect(Collectors.joining(", "))
                        + ", or two of them as in postgres+mariadb."));
    }
}
