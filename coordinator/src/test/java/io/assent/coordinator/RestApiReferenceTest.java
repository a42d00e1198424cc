package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.ReferencePage;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that the hand-written tables of the REST reference are complete. */
class RestApiReferenceTest {

    private static final ReferencePage PAGE = ReferencePage.read("rest-api.md");

    /** Never reported, because resolving a branch does not decide a transaction. */
    private static final EnumSet<AbortReason.Code> RESERVED_REASONS = EnumSet.of(AbortReason.Code.OPERATOR);

    @Test
    void problemTableListsEveryTypeWithItsStatus() {
        assertThat(PAGE.table("Problem type"))
                .map(cells -> "urn:assent:problem:" + cells.get(0) + " " + cells.get(1))
                .containsExactlyInAnyOrderElementsOf(Stream.of(ProblemType.values())
                        .map(type -> type.urn() + " " + type.status())
                        .toList());
    }

    @Test
    void everyProblemTypeOfACoordinatorIsCommonOrBelongsToAnOperation() {
        Stream<ProblemType> common = PAGE.responses().stream().flatMap(row -> row.problem().stream());
        Stream<ProblemType> specific = ResponseValidator.read(ResponseValidator.FILE).findValues("x-problems").stream()
                .flatMap(problems -> problems.propertyNames().stream())
                .flatMap(name -> ProblemType.ofUrn("urn:assent:problem:" + name).stream());

        assertThat(Stream.concat(common, specific))
                .hasSameElementsAs(EnumSet.range(ProblemType.INVALID_REQUEST, ProblemType.NOT_READY));
    }

    @Test
    void everyReasonHeaderAndInternalRouteIsDocumented() {
        Set<AbortReason.Code> reasons = EnumSet.complementOf(RESERVED_REASONS);
        assertThat(PAGE.names("reason"))
                .containsExactlyInAnyOrderElementsOf(
                        reasons.stream().map(Enum::name).toList());

        assertThat(PAGE.names("header"))
                .contains(
                        Headers.FORWARDED,
                        Headers.GROUP,
                        Headers.LEADER,
                        Headers.CALLER,
                        Headers.CONSISTENCY,
                        Headers.TERM,
                        Headers.INDEX,
                        Headers.STALENESS);

        assertThat(PAGE.table("Route"))
                .map(List::getFirst)
                .containsExactlyInAnyOrderElementsOf(ResponseValidator.INTERNAL_ROUTES);
    }
}
