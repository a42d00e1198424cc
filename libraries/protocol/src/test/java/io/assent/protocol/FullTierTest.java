package io.assent.protocol;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/** Marks a test that runs only in the full tier, {@code .ci/full}, because it is too slow for CI or needs MySQL. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Sampled
@Tag(FullTierTest.TAG)
public @interface FullTierTest {

    /** The JUnit tag by which the other tiers exclude these tests. */
    String TAG = "full";
}
