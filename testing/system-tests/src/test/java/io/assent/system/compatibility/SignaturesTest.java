package io.assent.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the extraction of the public Java signatures that {@link PublicApiTest} compares between releases. */
class SignaturesTest {

    /** A documented type. */
    public interface Root {
        List<? extends Argument[]> arguments(int count) throws Failure;

        default void optional() {}
    }

    /** Reachable only through a type argument. */
    public static final class Argument {
        public static final String NAME = "argument";

        Hidden internal() {
            return new Hidden();
        }
    }

    /** Reachable only through a throws clause. */
    public static class Failure extends Exception {}

    /** Reachable only through a method that is not public. */
    public static final class Hidden {}

    @Test
    void collectsOnlyTypesThatAreReachableThroughPublicSignatures() {
        assertThat(Signatures.closure(List.of(Root.class)))
                .containsExactlyInAnyOrder(Root.class, Argument.class, Failure.class);
    }

    @Test
    void listsTheKindPublicMembersAndAbstractMethodsOfEachType() {
        assertThat(Signatures.of(List.of(Root.class, Argument.class)))
                .map(line -> line.replace(SignaturesTest.class.getName() + "$", ""))
                .containsExactlyInAnyOrder(
                        "Argument is a class",
                        "Argument has public <init>()",
                        "Argument has public static java.lang.String NAME",
                        "Root is an interface",
                        "Root is extensible",
                        "Root has public void optional()",
                        "Root has public java.util.List<? extends Argument[]> arguments(int) throws Failure",
                        "Root requires public java.util.List<? extends Argument[]> arguments(int) throws Failure");
    }
}
