package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.DocumentedResponse;
import io.assent.protocol.ReferencePage;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Verifies that the REST reference is complete and agrees with the OpenAPI document. */
@ApiTest
class RestApiReferenceTest {

    private static final ReferencePage PAGE = ReferencePage.read("rest-api.md");

    /** Never reported, because resolving a branch does not decide a transaction. */
    private static final Set<AbortReason.Code> RESERVED_REASONS = EnumSet.of(AbortReason.Code.OPERATOR);

    private final Api api;

    RestApiReferenceTest(Api api) {
        this.api = api;
    }

    @Test
    void overviewListsEveryOperation() {
        assertThat(PAGE.table("Operation"))
                .map(cells -> cells.get(1))
                .containsExactlyInAnyOrderElementsOf(described(status -> true).keySet());
    }

    @Test
    void problemTableListsEveryTypeWithItsStatus() {
        assertThat(PAGE.table("Problem type"))
                .map(cells -> "urn:assent:problem:" + cells.get(0) + " " + cells.get(1))
                .containsExactlyInAnyOrderElementsOf(Stream.of(ProblemType.values())
                        .map(type -> type.urn() + " " + type.status())
                        .toList());
    }

    @Test
    void successStatusesEqualThoseOfTheOpenApiDocument() {
        assertThat(statuses(row -> row.problem().isEmpty())).isEqualTo(described(status -> status.startsWith("2")));
    }

    @Test
    void errorStatusesAreInTheOpenApiDocument() {
        Map<String, Set<String>> described = described(status -> true);

        statuses(row -> row.problem().isPresent())
                .forEach((operation, statuses) ->
                        assertThat(described.get(operation)).as(operation).containsAll(statuses));
    }

    @Test
    void everyProblemTypeReasonAndHeaderIsDocumented() {
        Set<ProblemType> problems = EnumSet.range(ProblemType.INVALID_REQUEST, ProblemType.NOT_READY);
        assertThat(PAGE.responses().stream().flatMap(row -> row.problem().stream()))
                .containsOnly(toArray(problems));

        Set<AbortReason.Code> reasons = EnumSet.complementOf(EnumSet.copyOf(RESERVED_REASONS));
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
    }

    private static ProblemType[] toArray(Set<ProblemType> problems) {
        return problems.toArray(ProblemType[]::new);
    }

    private static Map<String, Set<String>> statuses(Predicate<DocumentedResponse> wanted) {
        return PAGE.responses().stream()
                .filter(DocumentedResponse::isOfRoute)
                .filter(row -> !ResponseValidator.INTERNAL_ROUTES.contains(row.request()))
                .filter(row -> row.status().isPresent())
                .filter(wanted)
                .collect(Collectors.groupingBy(
                        DocumentedResponse::request,
                        TreeMap::new,
                        Collectors.mapping(row -> row.status().orElseThrow(), Collectors.toCollection(TreeSet::new))));
    }

    private Map<String, Set<String>> described(Predicate<String> wanted) {
        JsonNode paths = api.get("/v3/api-docs").expect(200).body().path("paths");
        Map<String, Set<String>> described = new TreeMap<>();
        for (Map.Entry<String, JsonNode> path : paths.properties()) {
            for (Map.Entry<String, JsonNode> operation : path.getValue().properties()) {
                Stream<String> statuses = operation.getValue().path("responses").propertyNames().stream();
                described.put(
                        operation.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey(),
                        statuses.filter(wanted).collect(Collectors.toCollection(TreeSet::new)));
            }
        }
        return described;
    }
}
