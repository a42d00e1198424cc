package io.assent.benchmarks.bank;

import java.util.Locale;

/** The database engines that the sample bank supports. */
public enum Engine {
    /** Embedded in the bank's process. */
    H2("H2"),
    /** A server for each bank. */
    MARIADB("MariaDB"),
    /** A server for each bank. */
    POSTGRES("PostgreSQL");

    private final String title;

    Engine(String title) {
        this.title = title;
    }

    /** Returns the display name. */
    public String title() {
        return title;
    }

    /** Returns the name used for the bank's Spring profile and by the database script. */
    String profile() {
        return name().toLowerCase(Locale.ROOT);
    }
}
