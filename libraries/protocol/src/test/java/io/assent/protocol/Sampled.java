package io.assent.protocol;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/** Marks a test that covers a fixed sample of its cases in CI, and all of them in the full tier. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag(Sampled.TAG)
public @interface Sampled {

    /** The JUnit tag that the Maven profile selects. */
    String TAG = "sampled";
}
