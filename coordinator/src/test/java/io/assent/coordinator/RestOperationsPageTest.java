package io.assent.coordinator;

import static io.assent.protocol.GeneratedPage.blocks;
import static io.assent.protocol.GeneratedPage.code;
import static io.assent.protocol.GeneratedPage.table;

import io.assent.coordinator.security.AccessRejectedException;
import io.assent.coordinator.security.AccessRules;
import io.assent.coordinator.security.Caller;
import io.assent.coordinator.security.Role;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.GeneratedPage;
import io.assent.protocol.Repository;
import io.assent.protocol.api.ProblemType;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.http.server.PathContainer;
import tools.jackson.databind.JsonNode;

/**
 * Tests that {@code rest-operations.md} lists the routes of the checked-in OpenAPI document with their access rules,
 * and writes the page with all details for the site. {@code -Dassent.docs=write} regenerates the stored list.
 */
@Tag(FullTierPart.PAGES)
class RestOperationsPageTest {

    private final JsonNode document = ResponseValidator.read(ResponseValidator.FILE);

    private record Operation(String method, String path, JsonNode definition) {

        String text(String pointer) {
            return definition.at(pointer).asString("");
        }

        List<String> overview() {
            return List.of(link(text("/summary")), code(method + " " + path), roles());
        }

        String outline() {
            return "### " + text("/summary") + "\n\n" + code(method + " " + path) + " (" + roles() + ")";
        }

        String section() {
            JsonNode body = definition.at("/requestBody/content/application~1json");
            return blocks(Stream.of(
                    outline(),
                    text("/description"),
                    table(parameters(), "Parameter", "In", "Type", "Description"),
                    body.isMissingNode() ? "" : requestBody(body),
                    table(Stream.concat(successes(), problems()), "Status", "Body or problem", "Meaning")));
        }

        private Stream<List<String>> parameters() {
            return definition
                    .path("parameters")
                    .valueStream()
                    .map(parameter -> List.of(
                            code(parameter.path("name").asString()),
                            parameter.path("in").asString(),
                            type(parameter.path("schema")),
                            description(parameter)));
        }

        private static String requestBody(JsonNode body) {
            return "Request body: " + type(body.path("schema")) + "\n\n```json\n" + body.path("example") + "\n```";
        }

        private Stream<List<String>> successes() {
            return definition
                    .path("responses")
                    .propertyStream()
                    .filter(response -> response.getKey().startsWith("2"))
                    .map(response ->
                            List.of(response.getKey(), content(response.getValue()), description(response.getValue())));
        }

        private static String content(JsonNode response) {
            return response.path("content")
                    .propertyStream()
                    .map(media -> media.getValue().path("schema").has("$ref")
                            ? type(media.getValue().path("schema"))
                            : code(media.getKey()))
                    .collect(Collectors.joining(", "));
        }

        private Stream<List<String>> problems() {
            return definition.path("x-problems").propertyStream().map(problem -> {
                ProblemType type = ProblemType.ofUrn("urn:assent:problem:" + problem.getKey())
                        .orElseThrow(() -> new AssertionError("Unknown problem type: " + problem.getKey()));
                return List.of(
                        Integer.toString(type.status()),
                        code(problem.getKey()),
                        problem.getValue().asString());
            });
        }

        private String roles() {
            if (permits(Set.of())) {
                return "no credential";
            }
            List<String> roles = Stream.of(Role.values())
                    .filter(role -> permits(Set.of(role)))
                    .map(role -> code(role.name()))
                    .toList();
            return roles.size() == Role.values().length ? "any role" : String.join(", ", roles);
        }

        private boolean permits(Set<Role> roles) {
            try {
                AccessRules.require(new Caller(null, "", roles, Set.of()), method, PathContainer.parsePath(path));
                return true;
            } catch (AccessRejectedException e) {
                return false;
            }
        }
    }

    @Test
    void pageListsEveryOperationAndSchemaOfTheOpenApiDocument() throws IOException {
        List<Operation> operations = operations();
        Map<String, String> outline = byTag(operations, Operation::outline);
        outline.put("overview", "");
        outline.put("schemas", "The schemas are in the [OpenAPI document](openapi.yaml).");
        GeneratedPage.verifyParts("rest-operations.md", outline);

        Map<String, String> parts = byTag(operations, Operation::section);
        parts.put(
                "overview",
                table(operations.stream().map(Operation::overview), "Operation", "Request", "Required role"));
        parts.put(
                "schemas",
                blocks(document.at("/components/schemas")
                        .propertyStream()
                        .sorted(Map.Entry.comparingByKey())
                        .flatMap(schema -> Stream.of("### " + schema.getKey(), schema(schema.getValue())))));
        GeneratedPage.writePartsForSite("rest-operations.md", parts);
    }

    private static Map<String, String> byTag(List<Operation> operations, Function<Operation, String> text) {
        return operations.stream()
                .collect(Collectors.groupingBy(
                        operation -> operation.text("/tags/0"),
                        HashMap::new,
                        Collectors.mapping(text, Collectors.joining("\n\n"))));
    }

    /** Takes the order from {@code api-operations.yaml}, because that of the document depends on reflection. */
    private List<Operation> operations() {
        return ResponseValidator.read(Repository.path("coordinator/src/main/resources/api-operations.yaml"))
                .propertyNames()
                .stream()
                .map(route -> route.split(" ", 2))
                .map(route -> new Operation(
                        route[0],
                        route[1],
                        document.path("paths").required(route[1]).required(route[0].toLowerCase(Locale.ROOT))))
                .toList();
    }

    private static String schema(JsonNode schema) {
        if (schema.has("enum")) {
            return schema.path("enum")
                    .valueStream()
                    .map(value -> code(value.asString()))
                    .collect(Collectors.joining(", ", "One of ", "."));
        }
        List<String> required =
                schema.path("required").valueStream().map(JsonNode::asString).toList();
        Stream<List<String>> fields = schema.path("properties")
                .propertyStream()
                .map(field -> List.of(
                        code(field.getKey()),
                        type(field.getValue()),
                        required.contains(field.getKey()) ? "Yes" : "",
                        description(field.getValue())));
        return table(fields, "Field", "Type", "Required", "Description");
    }

    /** Returns the type of a field or parameter, without the alternative {@code null}. */
    private static String type(JsonNode schema) {
        if (schema.has("$ref")) {
            return link(schema.path("$ref").asString().replaceFirst(".*/", ""));
        }
        if (schema.has("anyOf")) {
            return type(schema.at("/anyOf/0"));
        }
        if (schema.has("items")) {
            return "array of " + type(schema.path("items"));
        }
        JsonNode type = schema.path("type");
        return (type.isArray() ? type.path(0) : type).asString();
    }

    private static String description(JsonNode node) {
        return node.path("description").asString("");
    }

    private static String link(String heading) {
        return "[" + heading + "](#" + GeneratedPage.anchor(heading) + ")";
    }
}
