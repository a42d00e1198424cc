package io.assent.protocol;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/** Marks a test that normally covers a sample of its cases. {@code mvn verify -Pfull} runs it with all of them. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag(Sampled.TAG)
public @interface Sampled {

    /** The JUnit tag that the Maven profile selects. */
    String TAG = "sampled";
}
