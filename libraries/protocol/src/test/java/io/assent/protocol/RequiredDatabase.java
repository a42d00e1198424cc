package io.assent.protocol;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Decides what happens to a test whose database server is not installed. */
public final class RequiredDatabase {

    /** The system property that the full tier sets to true, because its purpose is to cover every database. */
    private static final String REQUIRED = "assent.test.require-databases";

    private RequiredDatabase() {}

    /** Skips the test unless the server is installed. In the full tier, fails it instead. */
    public static void check(boolean installed, String message) {
        if (Boolean.getBoolean(REQUIRED)) {
            assertTrue(installed, message);
        }
        assumeTrue(installed, "skipped: " + message);
    }
}
