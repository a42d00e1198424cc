package io.assent.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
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

    /** Has overloads of which only some are internal. */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag that hides an element.
    public static final class Mixed {

        /** Internal: a field. */
        public static final int LIMIT = 1;

        public Mixed() {}

        /** Internal: a constructor. */
        public Mixed(Argument reachableOnlyFromHere) {}

        public void run(String name) {}

        /**
         * A method.
         *
         * @hidden
         */
        public <T> void run(Map.@Nullable Entry<String, List<T>> entry, T value, int... counts) {}
    }

    /** Internal: a type. */
    public static final class Bookkeeping {

        /** Internal only because its enclosing type is. */
        public static final class Nested {}
    }

    @Test
    void collectsOnlyTypesThatAreReachableThroughPublicSignatures() {
        assertThat(Signatures.closure(List.of(Root.class), InternalApi.NONE))
                .containsExactlyInAnyOrder(Root.class, Argument.class, Failure.class);
    }

    @Test
    void omitsTypesAndMembersThatAreMarkedAsInternal() throws IOException {
        InternalApi internal = InternalApi.in(
                List.of(Path.of("src/test/java", SignaturesTest.class.getName().replace('.', '/') + ".java")));
        List<Class<?>> roots = List.of(Mixed.class, Bookkeeping.class, Bookkeeping.Nested.class);

        assertThat(Signatures.of(Signatures.closure(roots, internal), internal))
                .map(line -> line.replace(SignaturesTest.class.getName() + "$", ""))
                .containsExactlyInAnyOrder(
                        "Mixed is a class", "Mixed has public <init>()", "Mixed has public void run(java.lang.String)");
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
