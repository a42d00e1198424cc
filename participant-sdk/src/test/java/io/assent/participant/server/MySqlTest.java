package io.assent.participant.server;

import io.assent.protocol.Sampled;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/** Marks a test that needs a MySQL server. It runs only in the full tier. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Sampled
@Tag(MySqlTest.TAG)
public @interface MySqlTest {

    /** The tag by which the first tier excludes these tests. */
    String TAG = "mysql";
}
