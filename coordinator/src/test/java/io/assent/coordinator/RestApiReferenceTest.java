package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.GeneratedPage;
import io.assent.protocol.ReferencePage;
import io.assent.protocol.Repository;
import io.assent.protocol.Sources;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the tables of the REST reference are complete. {@code -Dassent.docs=write} regenerates that of the abort
 * reasons. The table of the problem types is written only for the site.
 */
@Tag(FullTierPart.PAGES)
class RestApiReferenceTest {

    private static final String PROBLEM_SOURCE =
            "libraries/protocol/src/main/java/io/assent/protocol/api/ProblemType.java";

    private static ReferencePage page;

    @BeforeAll
    static void verifyGeneratedTables() throws IOException {
        Stream<List<String>> reasons = Stream.of(AbortReason.Code.values())
                .map(reason -> List.of(GeneratedPage.code(reason.name()), javadocOf(reason)));
        Stream<List<String>> problems = Stream.of(ProblemType.values())
                .map(type -> List.of(
                        GeneratedPage.code(type.urn().replace("urn:assent:problem:", "")),
                        Integer.toString(type.status()),
                        javadocOf(type)));
        String reasonTable = GeneratedPage.table(reasons, "Reason", "Meaning");
        String source =
                "[`ProblemType`](../../" + PROBLEM_SOURCE + ") lists the names, each with its status and meaning.";
        GeneratedPage.verifyParts("rest-api.md", Map.of("reasons", reasonTable, "problems", source));
        page = GeneratedPage.writePartsForSite(
                "rest-api.md",
                Map.of(
                        "reasons",
                        reasonTable,
                        "problems",
                        GeneratedPage.table(problems, "Problem type", "Status", "Meaning")));
    }

    private static String javadocOf(Enum<?> constant) {
        String file = constant.getDeclaringClass().getNestHost().getName().replace('.', '/') + ".java";
        Matcher comment = Pattern.compile("/\\*\\* (.+) \\*/\\s+" + constant.name() + "\\b")
                .matcher(Sources.read(Repository.path("libraries/protocol/src/main/java", file)));
        assertThat(comment.find())
                .as("%s has a Javadoc comment of one line", constant)
                .isTrue();
        return comment.group(1).replaceAll("\\{@code ([^}]+)}", "`$1`");
    }

    @Test
    void problemTableListsEveryTypeWithItsStatus() {
        assertThat(page.table("Problem type"))
                .map(cells -> "urn:assent:problem:" + cells.get(0) + " " + cells.get(1))
                .containsExactlyInAnyOrderElementsOf(Stream.of(ProblemType.values())
                        .map(type -> type.urn() + " " + type.status())
                        .toList());
    }

    @Test
    void everyProblemTypeOfACoordinatorIsCommonOrBelongsToAnOperation() {
        Stream<ProblemType> common = page.responses().stream().flatMap(row -> row.problem().stream());
        Stream<ProblemType> specific = ResponseValidator.read(ResponseValidator.FILE).findValues("x-problems").stream()
                .flatMap(problems -> problems.propertyNames().stream())
                .flatMap(name -> ProblemType.ofUrn("urn:assent:problem:" + name).stream());

        assertThat(Stream.concat(common, specific))
                .hasSameElementsAs(EnumSet.range(ProblemType.INVALID_REQUEST, ProblemType.NOT_READY));
    }

    @Test
    void everyReasonHeaderAndInternalRouteIsDocumented() {
        Set<AbortReason.Code> reasons = EnumSet.allOf(AbortReason.Code.class);
        assertThat(page.names("reason"))
                .containsExactlyInAnyOrderElementsOf(
                        reasons.stream().map(Enum::name).toList());

        assertThat(page.names("header"))
                .contains(
                        Headers.FORWARDED,
                        Headers.GROUP,
                        Headers.LEADER,
                        Headers.CALLER,
                        Headers.CONSISTENCY,
                        Headers.TERM,
                        Headers.INDEX,
                        Headers.STALENESS);

        assertThat(page.table("Route"))
                .map(List::getFirst)
                .containsExactlyInAnyOrderElementsOf(ResponseValidator.INTERNAL_ROUTES);
    }
}
