package io.assent.protocol;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Marks a long {@link SystemTest} that takes turns with others in CI. With {@code -Dassent.turn=<number>}, it runs only in
 * its own turn. Without that property, it always runs.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(Rotation.class)
public @interface Rotating {

    /** The turn in which the class runs, from 1 to {@value Rotation#TURNS}. */
    int turn();
}
