package io.assent.coordinator;

import com.networknt.schema.Schema;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.dialect.Dialects;
import io.assent.protocol.Repository;
import io.swagger.v3.core.util.Yaml31;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.springframework.util.AntPathMatcher;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Checks a response against the OpenAPI document. The operation must declare the status and the content type, and a
 * JSON body must match the schema. {@link Api} applies the check to every response that a test receives.
 *
 * <p>The document describes only the routes under {@code /v1}, without those between coordinators.
 */
final class ResponseValidator {

    static final Path FILE = Repository.path("docs/reference/openapi.yaml");

    /** The routes between coordinators. */
    static final Set<String> INTERNAL_ROUTES = Set.of(
            "POST /v1/cluster/members",
            "POST /v1/cluster/version",
            "GET /v1/cluster/catalog",
            "POST /v1/cluster/catalog",
            "POST /v1/cluster/keys",
            "POST /v1/cluster/pause",
            "POST /v1/cluster/resume",
            "GET /v1/acceptor",
            "POST /v1/acceptor/relays",
            "POST /v1/acceptor/promises",
            "POST /v1/acceptor/acceptances",
            "POST /v1/acceptor/seals",
            "POST /v1/acceptor/unlearned",
            "POST /v1/acceptor/reports");

    /** The responses that differ from the document by design, as operation, status and content type. */
    private static final Set<String> EXCEPTIONS = Set.of(
            // OpenAPI cannot declare an optional body. Raising the version and a forwarded backup request return none.
            "PATCH /v1/cluster 202 ",
            "POST /v1/cluster/groups/{group}/snapshot 200 ",
            // A generated client would list every declared type in its Accept header, and so get CSV instead of JSON.
            "GET /v1/transactions 200 text/csv");

    /** The schema of each line of newline-delimited JSON, which the document can name only in a description. */
    private static final String LINE_SCHEMA = "/components/schemas/BatchAnswer";

    private static final String DOCUMENT_ID = "urn:assent:openapi";
    private static final JsonMapper JSON = JsonMapper.builder().build();
    private static final AntPathMatcher PATHS = new AntPathMatcher();
    private static final JsonNode DOCUMENT = read(FILE);
    private static final SchemaRegistry REGISTRY = SchemaRegistry.withDialect(
            Dialects.getOpenApi31(), builder -> builder.schemas(Map.of(DOCUMENT_ID, DOCUMENT.toString())));

    /** Holds at most one entry for each schema of the document. */
    private static final Map<JsonNode, Schema> SCHEMAS = new ConcurrentHashMap<>();

    private ResponseValidator() {}

    /** The parts of a response that the document describes. The content type is empty if the response has none. */
    record Response(int status, String contentType, String body) {

        String mediaType() {
            return contentType.replaceFirst(";.*", "");
        }
    }

    /** Returns the ways in which the response to a request differs from the document. */
    static List<String> violations(String method, String path, Response response) {
        if (!path.startsWith("/v1/") || INTERNAL_ROUTES.contains(method + " " + path)) {
            return List.of();
        }
        String verb = method.toLowerCase(Locale.ROOT);
        Optional<String> template = DOCUMENT.path("paths").propertyNames().stream()
                .filter(candidate -> PATHS.match(candidate, path))
                .filter(candidate -> DOCUMENT.path("paths").path(candidate).has(verb))
                .min(PATHS.getPatternComparator(path));
        if (template.isEmpty()) {
            return response.status() >= 400 ? List.of() : List.of("The operation is not declared");
        }
        if (EXCEPTIONS.contains(method + " " + template.get() + " " + response.status() + " " + response.mediaType())) {
            return List.of();
        }
        String operation = "/paths/" + escape(template.get()) + "/" + verb;
        return violationsOf(operation + "/responses/" + response.status(), response);
    }

    private static List<String> violationsOf(String pointer, Response response) {
        JsonNode declared = DOCUMENT.at(pointer);
        if (declared.isMissingNode()) {
            return List.of("The status " + response.status() + " is not declared");
        }
        if (!declared.has("content")) {
            return response.body().isEmpty() ? List.of() : List.of("A body is not declared");
        }
        String type = response.mediaType();
        if (!declared.path("content").has(type)) {
            return List.of("The content type \"" + type + "\" is not declared");
        }
        return switch (type) {
            case "application/json", "application/problem+json" ->
                validate(response.body(), pointer + "/content/" + escape(type) + "/schema")
                        .toList();
            case "application/x-ndjson" ->
                response.body()
                        .lines()
                        .flatMap(line -> validate(line, LINE_SCHEMA))
                        .toList();
            default -> List.of();
        };
    }

    private static Stream<String> validate(String json, String pointer) {
        Schema schema = SCHEMAS.computeIfAbsent(
                DOCUMENT.at(pointer), key -> REGISTRY.getSchema(SchemaLocation.of(DOCUMENT_ID + "#" + pointer)));
        return schema.validate(JSON.readTree(json)).stream()
                .map(error -> error.getInstanceLocation() + ": " + error.getMessage());
    }

    /** Escapes a segment of a JSON pointer. */
    private static String escape(String segment) {
        return segment.replace("/", "~1");
    }

    static JsonNode read(Path file) {
        return Yaml31.mapper().readTree(file);
    }
}
