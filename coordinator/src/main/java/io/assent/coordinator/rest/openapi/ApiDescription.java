package io.assent.coordinator.rest.openapi;

import io.assent.protocol.api.ActionReceiptView;
import io.assent.protocol.api.ActionsView;
import io.assent.protocol.api.BatchAnswer;
import io.assent.protocol.api.CommitsView;
import io.assent.protocol.api.ConfirmationView;
import io.assent.protocol.api.EventsView;
import io.assent.protocol.api.LayoutView;
import io.assent.protocol.api.LiveEventView;
import io.assent.protocol.api.PendingResolutionsView;
import io.assent.protocol.api.PlanView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ResumptionsView;
import io.assent.protocol.api.SagaView;
import io.assent.protocol.api.TransactionsView;
import io.assent.protocol.api.VictimsView;
import io.assent.protocol.api.WaitsView;
import io.swagger.v3.core.converter.ModelConverters;
import io.swagger.v3.core.util.Json31;
import io.swagger.v3.core.util.Yaml31;
import io.swagger.v3.oas.models.Components;
import io.swagger.v3.oas.models.OpenAPI;
import io.swagger.v3.oas.models.Operation;
import io.swagger.v3.oas.models.info.Info;
import io.swagger.v3.oas.models.media.Content;
import io.swagger.v3.oas.models.media.MediaType;
import io.swagger.v3.oas.models.media.Schema;
import io.swagger.v3.oas.models.media.StringSchema;
import io.swagger.v3.oas.models.parameters.Parameter;
import io.swagger.v3.oas.models.parameters.RequestBody;
import io.swagger.v3.oas.models.responses.ApiResponse;
import io.swagger.v3.oas.models.responses.ApiResponses;
import io.swagger.v3.oas.models.security.SecurityRequirement;
import io.swagger.v3.oas.models.security.SecurityScheme;
import io.swagger.v3.oas.models.servers.Server;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.springdoc.core.customizers.OpenApiCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.io.ClassPathResource;
import org.springframework.http.HttpStatus;
import tools.jackson.databind.JsonNode;

/** Builds the OpenAPI document at {@code /v3/api-docs} from the controllers and {@code api-operations.yaml}. */
@Configuration(proxyBeanMethods = false)
class ApiDescription {

    private static final String SECRET = "secret";
    private static final String PROBLEM = "application/problem+json";
    private static final String EXAMPLE_ID = "0000bigqm7gdregh000000o00002k0000ntnrpim";
    private static final String PROBLEM_SCHEMA = "#/components/schemas/ProblemView";

    /** The problem types of the coordinator API, excluding those of participants. */
    private static final List<ProblemType> PROBLEMS =
            List.copyOf(EnumSet.range(ProblemType.INVALID_REQUEST, ProblemType.NOT_READY));

    /** The errors that the status alone describes. */
    private static final List<HttpStatus> PLAIN_ERRORS =
            List.of(HttpStatus.NOT_ACCEPTABLE, HttpStatus.UNSUPPORTED_MEDIA_TYPE, HttpStatus.INTERNAL_SERVER_ERROR);

    /** The response types that appear in no controller signature. */
    private static final List<Class<?>> EXTRA_RESPONSE_TYPES = List.of(
            ActionReceiptView.class,
            ActionsView.class,
            BatchAnswer.class,
            CommitsView.class,
            ConfirmationView.class,
            EventsView.class,
            LayoutView.class,
            LiveEventView.class,
            PendingResolutionsView.class,
            PlanView.class,
            ResumptionsView.class,
            SagaView.class,
            TransactionsView.class,
            VictimsView.class,
            WaitsView.class);

    @Bean
    OpenAPI openApi() {
        Components components = new Components()
                .addSecuritySchemes(
                        SECRET,
                        new SecurityScheme()
                                .type(SecurityScheme.Type.HTTP)
                                .scheme("bearer")
                                .description("The value of assent.security.secret, or the secret of a client"
                                        + " in assent.security.clients. Required if either property is" + " set."));
        return new OpenAPI()
                .info(new Info()
                        .title("Assent coordinator")
                        .version("1")
                        .description("Coordinates transactions across services, so that all changes"
                                + " either commit or roll back. In requests, durations can be"
                                + " written as 30s or PT30S, and enum values in any letter case"
                                + " and with hyphens instead of underscores. Responses use"
                                + " ISO-8601 durations and the enum values listed here."))
                .servers(List.of(new Server().url("/").description("Any node of the cluster")))
                .components(components)
                .addSecurityItem(new SecurityRequirement().addList(SECRET));
    }

    @Bean
    OpenApiCustomizer operations() {
        return api -> {
            EXTRA_RESPONSE_TYPES.forEach(
                    type -> ModelConverters.getInstance(true).readAll(type).forEach(api.getComponents()::addSchemas));
            JsonNode descriptions = read("api-operations.yaml");
            api.getPaths().forEach((path, item) -> {
                item.readOperationsMap().forEach((method, generated) -> {
                    JsonNode description = descriptions.required(method + " " + path);
                    item.operation(method, complete(description, generated, api.getComponents()));
                });
            });
        };
    }

    private static Operation complete(JsonNode text, Operation generated, Components components) {
        Operation operation = Json31.mapper().convertValue(text, Operation.class);
        List<String> listed = parameters(operation).map(Parameter::getName).toList();
        Stream<Parameter> derived =
                parameters(generated).filter(one -> one.getIn().equals("path") && !listed.contains(one.getName()));
        List<Parameter> parameters =
                Stream.concat(derived, parameters(operation)).toList();
        parameters.forEach(parameter -> describe(parameter, components));
        operation
                .parameters(parameters.isEmpty() ? null : parameters)
                .requestBody(generated.getRequestBody())
                .responses(Objects.requireNonNullElse(operation.getResponses(), generated.getResponses()));
        if (operation.getRequestBody() != null) {
            describe(operation.getRequestBody(), operation.getOperationId(), components);
        }
        addProblems(operation.getResponses());
        return operation;
    }

    private static Stream<Parameter> parameters(Operation operation) {
        return Stream.ofNullable(operation.getParameters()).flatMap(List::stream);
    }

    private static void describe(Parameter parameter, Components components) {
        if (parameter.getName().equals("id") && parameter.getDescription() == null) {
            parameter
                    .description("The transaction ID returned by the begin request")
                    .example(EXAMPLE_ID);
        }
        if (parameter.getSchema() == null) {
            parameter.schema(new StringSchema()); // OpenAPI requires a schema for every parameter.
        }
        if (parameter.getSchema().getEnum() != null) {
            return; // It has values of its own, although another operation has a parameter of the same name.
        }
        ApiEnum.ofParameter(parameter.getName()).ifPresent(values -> {
            components.addSchemas(values.schema(), values.definition());
            parameter.schema(values.reference());
        });
    }

    /** Adds an example to a request body, and marks the body as optional if it has no required field. */
    private static void describe(RequestBody body, String operation, Components components) {
        MediaType json = Objects.requireNonNull(body.getContent().get("application/json"));
        String name = json.getSchema().get$ref().replace(Components.COMPONENTS_SCHEMAS_REF, "");
        Schema<?> schema = Objects.requireNonNull(components.getSchemas().get(name));
        body.setRequired(schema.getRequired() != null);
        json.setExample(read("api-examples/" + operation + ".json"));
    }

    private static JsonNode read(String resource) {
        try (InputStream content = new ClassPathResource(resource).getInputStream()) {
            return Yaml31.mapper().readTree(content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Adds the error responses, which are the same for every operation. */
    private static void addProblems(ApiResponses responses) {
        Map<Integer, String> byStatus = new TreeMap<>();
        PROBLEMS.forEach(
                type -> byStatus.merge(type.status(), type.urn() + ": " + type.title(), (a, b) -> a + "; " + b));
        PLAIN_ERRORS.forEach(status -> byStatus.put(status.value(), "about:blank: " + status.getReasonPhrase()));
        Content problem =
                new Content().addMediaType(PROBLEM, new MediaType().schema(new Schema<>().$ref(PROBLEM_SCHEMA)));
        byStatus.forEach((status, types) -> responses.addApiResponse(
                status.toString(), new ApiResponse().description(types).content(problem)));
    }
}
