package io.assent.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Repository;
import io.assent.protocol.SystemTest;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.filter.JavadocLikePackageFilter;
import japicmp.model.FinalModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiChangeStatus;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChangeType;
import japicmp.model.JApiParameter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests with japicmp that programs which were written against the last release still compile and link. */
@SystemTest
class PublicApiTest {

    /** The packages in the Javadoc for users. */
    private static final List<String> PACKAGES = List.of(
            "io.assent.participant",
            "io.assent.participant.action",
            "io.assent.participant.facts",
            "io.assent.participant.file",
            "io.assent.participant.initiator",
            "io.assent.participant.saga",
            "io.assent.protocol",
            "io.assent.protocol.api",
            "io.assent.test");

    private static final List<String> JARS = List.of(
            "libraries/protocol/target/assent-protocol-0.1.0-SNAPSHOT.jar",
            "libraries/test-support/target/assent-test-0.1.0-SNAPSHOT.jar",
            "participant-sdk/target/assent-participant-sdk-0.1.0-SNAPSHOT.jar");

    @Test
    void everyIncompatibleChangeIsDeclared() throws IOException {
        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        PACKAGES.forEach(name -> options.getFilters().getIncludes().add(new JavadocLikePackageFilter(name, true)));
        List<JApiClass> types = new JarArchiveComparator(options)
                .compare(archivesIn(Release.LAST.checkout()), archivesIn(Repository.ROOT));

        List<String> declared = Files.readAllLines(Release.RECORDS.resolve("api-changes.list")).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();

        assertThat(types).anyMatch(type -> type.getFullyQualifiedName().endsWith(".TransactionContext"));
        assertThat(types.stream().flatMap(PublicApiTest::incompatibleChanges))
                .containsExactlyInAnyOrderElementsOf(declared);
    }

    private static List<JApiCmpArchive> archivesIn(Path checkout) {
        return JARS.stream()
                .map(jar -> new JApiCmpArchive(checkout.resolve(jar).toFile(), ""))
                .toList();
    }

    /** Names the type if it has changed itself, and each of its changed members unless it has been removed. */
    private static Stream<String> incompatibleChanges(JApiClass type) {
        String name = type.getFullyQualifiedName();
        if (type.getChangeStatus() == JApiChangeStatus.REMOVED) {
            return Stream.of(name);
        }
        // Nobody can have extended a final class, so it may become abstract.
        boolean wasFinal = type.getFinalModifier().getOldModifier().orElse(null) == FinalModifier.FINAL;
        Set<JApiCompatibilityChangeType> harmless = wasFinal
                ? Set.of(
                        JApiCompatibilityChangeType.CLASS_NOW_ABSTRACT, JApiCompatibilityChangeType.METHOD_NOW_ABSTRACT)
                : Set.of();
        Predicate<JApiCompatibility> incompatible = element -> element.getCompatibilityChanges().stream()
                .filter(change -> !harmless.contains(change.getType()))
                .anyMatch(change -> !change.isBinaryCompatible() || !change.isSourceCompatible());
        Stream<String> own = incompatible.test(type) ? Stream.of(name) : Stream.empty();
        Stream<String> fields =
                type.getFields().stream().filter(incompatible).map(field -> name + "#" + field.getName());
        Stream<String> behaviors = Stream.concat(type.getConstructors().stream(), type.getMethods().stream())
                .filter(incompatible)
                .map(behavior -> name + "#" + signatureOf(behavior));
        return Stream.concat(own, Stream.concat(fields, behaviors));
    }

    private static String signatureOf(JApiBehavior behavior) {
        return behavior.getParameters().stream()
                .map(JApiParameter::getType)
                .map(PublicApiTest::simpleName)
                .collect(Collectors.joining(",", simpleName(behavior.getName()) + "(", ")"));
    }

    private static String simpleName(String name) {
        return name.substring(name.lastIndexOf('.') + 1);
    }
}
