package io.assent.protocol;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Moves a test class or method from {@code mvn verify} to {@code mvn verify -Psystem}. Use it for a test that needs more
 * than a JDK (root, a database server, a browser, another program) or that is too slow for every build.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag(SystemTest.TAG)
public @interface SystemTest {

    /** The JUnit tag that the Maven profiles select. */
    String TAG = "system";
}
